// SPDX-License-Identifier: GPL-2.0-or-later

// Command client speaks to an API server through client-go. See README.md.
package main

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"os"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	eventsv1 "k8s.io/api/events/v1"
	flowcontrolv1 "k8s.io/api/flowcontrol/v1"
	networkingv1 "k8s.io/api/networking/v1"
	nodev1 "k8s.io/api/node/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
)

// Only the served versions: client-go's own scheme would double the time of the build.
var scheme = newScheme()

func newScheme() *runtime.Scheme {
	builder := runtime.NewSchemeBuilder(
		admissionregistrationv1.AddToScheme, appsv1.AddToScheme, authenticationv1.AddToScheme, authorizationv1.AddToScheme,
		autoscalingv1.AddToScheme, autoscalingv2.AddToScheme, batchv1.AddToScheme, certificatesv1.AddToScheme,
		coordinationv1.AddToScheme, corev1.AddToScheme, discoveryv1.AddToScheme, eventsv1.AddToScheme,
		flowcontrolv1.AddToScheme, networkingv1.AddToScheme, nodev1.AddToScheme, policyv1.AddToScheme,
		rbacv1.AddToScheme, schedulingv1.AddToScheme, storagev1.AddToScheme)
	made := runtime.NewScheme()
	must(builder.AddToScheme(made))
	return made
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "client:", err)
		os.Exit(2)
	}
}

// encode reads one JSON object a line, and prints the protobuf that client-go sends for it, in base64. The line is empty if this
// version of client-go does not know the kind or one of the fields.
func encode() {
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	encoder := protobuf.NewSerializer(scheme, scheme)
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 4<<20)
	for lines.Scan() {
		var body []byte
		if object, _, err := decoder.Decode(lines.Bytes(), nil, nil); err == nil {
			body, err = runtime.Encode(encoder, object)
			must(err)
		}
		fmt.Println(base64.StdEncoding.EncodeToString(body))
	}
	must(lines.Err())
}

func main() {
	switch {
	case len(os.Args) == 2 && os.Args[1] == "encode":
		encode()
	case len(os.Args) == 3 && os.Args[1] == "check":
		os.Exit(check(os.Getenv("KUBECONFIG"), os.Args[2]))
	case len(os.Args) == 5 && os.Args[1] == "bench":
		benchList(os.Getenv("KUBECONFIG"), os.Args[2], os.Args[3], os.Args[4])
	default:
		must(fmt.Errorf("usage: client encode | client check EXAMPLES | client bench ROW PATH json|protobuf"))
	}
}
