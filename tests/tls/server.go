// SPDX-License-Identifier: GPL-2.0-or-later
// Usage: tls-server ADDRESS PORT KEY_PREFIX VERSION SCHEME. Serves one TLS version and one signature scheme with Go, and
// prints the port and the path of each request. server.py does the same with OpenSSL.
package main

import (
	"crypto/tls"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
)

var versions = map[string]uint16{"1.2": tls.VersionTLS12, "1.3": tls.VersionTLS13}

var schemes = map[string][]tls.SignatureScheme{
	"rsa_pkcs1_sha256":    {tls.PKCS1WithSHA256},
	"rsa_pkcs1_sha512":    {tls.PKCS1WithSHA512},
	"rsa_pss_rsae_sha256": {tls.PSSWithSHA256},
	"rsa_pss_rsae_sha512": {tls.PSSWithSHA512},
}

func main() {
	address, port, prefix, version, scheme := os.Args[1], os.Args[2], os.Args[3], versions[os.Args[4]], os.Args[5]
	certificate, err := tls.LoadX509KeyPair(prefix+".crt", prefix+".key")
	if err != nil {
		log.Fatal(err)
	}
	if certificate.SupportedSignatureAlgorithms = schemes[scheme]; scheme != "default" && schemes[scheme] == nil {
		log.Fatal("unknown scheme ", scheme)
	}
	server := http.Server{
		Addr:      net.JoinHostPort(address, port),
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: version, MaxVersion: version},
		Handler: http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			fmt.Println(port, request.URL.Path)
			response.WriteHeader(http.StatusForbidden)
		}),
	}
	log.Fatal(server.ListenAndServeTLS("", ""))
}
