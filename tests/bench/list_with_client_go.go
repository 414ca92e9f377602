// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
)

func printMedian(name string, times []time.Duration) {
	slices.Sort(times)
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{"name": name, "value": times[len(times)/2].Seconds() * 1000, "unit": "ms"}))
}

// benchList prints rows for `make bench`: the time until a list is decoded, with and without gzip, and that of decoding alone.
// The name has a %s for which of these a row is.
func benchList(kubeconfig, name, path, encoding string) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	must(err)
	config.QPS = -1
	wire := map[string]string{"json": runtime.ContentTypeJSON, "protobuf": runtime.ContentTypeProtobuf}[encoding]
	var decoding []time.Duration
	for _, compression := range []string{"gzip", "plain"} {
		config.DisableCompression = compression == "plain"
		group := client{config, format{encoding, wire, wire}}.group(corev1.SchemeGroupVersion)
		var whole []time.Duration
		for i := 0; i < 5; i++ {
			began := time.Now()
			result := group.Get().RequestURI(path).Do(background)
			received := time.Now()
			_, err := result.Get()
			must(err)
			whole, decoding = append(whole, time.Since(began)), append(decoding, time.Since(received))
		}
		printMedian(fmt.Sprintf(name, compression), whole)
	}
	printMedian(fmt.Sprintf(name, "decode"), decoding)
}
