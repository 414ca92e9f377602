// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
)

const namespace = "examples"

var background = context.Background()

// A wire format: what a client sends, and what it accepts.
type format struct{ name, sends, accepts string }

var formats = []format{
	{"JSON", runtime.ContentTypeJSON, runtime.ContentTypeJSON},
	{"protobuf or JSON", runtime.ContentTypeProtobuf, runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON},
	{"protobuf", runtime.ContentTypeProtobuf, runtime.ContentTypeProtobuf},
}

// A client is configured as those of a generated clientset are.
type client struct {
	config *rest.Config
	format format
}

func (c client) group(version schema.GroupVersion) *rest.RESTClient {
	config := rest.CopyConfig(c.config)
	config.GroupVersion = &version
	config.APIPath = "/apis"
	if version.Group == "" {
		config.APIPath = "/api"
	}
	config.ContentType, config.AcceptContentTypes = c.format.sends, c.format.accepts
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	made, err := rest.RESTClientFor(config)
	must(err)
	return made
}

// A resource is the collection of one kind.
type resource struct {
	kind       schema.GroupVersionKind
	format     format
	rest       *rest.RESTClient
	name       string
	namespaced bool
}

func (c client) resource(kind schema.GroupVersionKind) resource {
	found := resource{kind: kind, format: c.format, rest: c.group(kind.GroupVersion())}
	var served metav1.APIResourceList
	must(client{c.config, formats[0]}.group(kind.GroupVersion()).Get().Do(background).Into(&served))
	for _, each := range served.APIResources {
		if each.Kind == kind.Kind && !strings.Contains(each.Name, "/") {
			found.name, found.namespaced = each.Name, each.Namespaced
			return found
		}
	}
	must(fmt.Errorf("%v is not served", kind))
	return found
}

func (r resource) request(method string) *rest.Request {
	return r.rest.Verb(method).NamespaceIfScoped(namespace, r.namespaced).Resource(r.name)
}

func (r resource) query(options metav1.ListOptions) *rest.Request {
	return r.request("GET").VersionedParams(&options, runtime.NewParameterCodec(scheme))
}

func (r resource) decode(request *rest.Request, suffix string) (runtime.Object, error) {
	into, err := scheme.New(r.kind.GroupVersion().WithKind(r.kind.Kind + suffix))
	must(err)
	var answered string
	err = request.Do(background).ContentType(&answered).Into(into)
	if err == nil && answered != r.format.sends {
		err = fmt.Errorf("the answer is %s", answered)
	}
	return into, err
}

func (r resource) create(object runtime.Object) (runtime.Object, error) {
	return r.decode(r.request("POST").Body(object), "")
}

func (r resource) get(name string) (runtime.Object, error) {
	return r.decode(r.request("GET").Name(name), "")
}

func (r resource) list(options metav1.ListOptions) (runtime.Object, error) {
	return r.decode(r.query(options), "List")
}
