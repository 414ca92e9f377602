// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"os"
	"reflect"
	"strings"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/yaml"
)

// The examples of the kinds that this version of client-go knows.
func readExamples(path string) []runtime.Object {
	text, err := os.ReadFile(path)
	must(err)
	var file struct{ Objects []runtime.RawExtension }
	must(yaml.Unmarshal(text, &file))
	var objects []runtime.Object
	for _, each := range file.Objects {
		object, _, err := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer().Decode(each.Raw, nil, nil)
		if runtime.IsNotRegisteredError(err) || runtime.IsStrictDecodingError(err) {
			continue
		}
		must(err)
		objects = append(objects, object)
	}
	return objects
}

func metadataOf(object runtime.Object) metav1.Object {
	return object.(metav1.Object)
}

// errChanged means that a controller wrote the object between two reads.
var errChanged = fmt.Errorf("the object keeps changing")

// errRefused is for an example with a field that Coracle refuses by name.
var errRefused = fmt.Errorf("refused by name")

func compare(what string, fetched, other runtime.Object, equal func(a, b any) bool) error {
	if metadataOf(fetched).GetResourceVersion() != metadataOf(other).GetResourceVersion() {
		return errChanged
	}
	if !equal(fetched, other) {
		return fmt.Errorf("%s differs from the fetched object: %s", what, cmp.Diff(fetched, other))
	}
	return nil
}

// The object must decode alike from a get, a list and a watch, and as from JSON. Writing it back must change nothing.
func readEveryWay(own, json resource, name string) error {
	fetched, err := own.get(name)
	if err != nil {
		return err
	}
	byName := metav1.ListOptions{FieldSelector: "metadata.name=" + name}
	list, err := own.list(byName)
	if err != nil {
		return err
	}
	items, err := meta.ExtractList(list)
	if err != nil || len(items) != 1 {
		return fmt.Errorf("a list by name has %d items: %v", len(items), err)
	}
	if err := compare("the list's item", fetched, items[0], reflect.DeepEqual); err != nil {
		return err
	}
	byName.Watch = true
	watcher, err := own.query(byName).Watch(background)
	if err != nil {
		return err
	}
	event := <-watcher.ResultChan()
	watcher.Stop()
	if event.Type != "ADDED" {
		return fmt.Errorf("a watch begins with %v", event)
	}
	if err := compare("the watch's event", fetched, event.Object, reflect.DeepEqual); err != nil {
		return err
	}
	fromJSON, err := json.get(name)
	if err != nil {
		return err
	}
	if set, is := fromJSON.(*appsv1.StatefulSet); is && own.format.accepts != runtime.ContentTypeJSON {
		set.Spec.VolumeClaimTemplates[0].TypeMeta = metav1.TypeMeta{} // which protobuf has no number for
	}
	if err := compare("the JSON", fetched, fromJSON, equality.Semantic.DeepEqual); err != nil {
		return err
	}
	written, err := own.decode(own.request("PUT").Name(name).Body(fetched), "")
	if errors.IsConflict(err) {
		return errChanged
	}
	if err == nil && !reflect.DeepEqual(fetched, written) {
		return fmt.Errorf("writing it back changed it: %s", cmp.Diff(fetched, written))
	}
	return err
}

func checkExample(c client, example runtime.Object) error {
	kind := example.GetObjectKind().GroupVersionKind()
	own, json := c.resource(kind), client{c.config, formats[0]}.resource(kind)
	created, err := own.create(example)
	if errors.IsInvalid(err) && strings.Contains(err.Error(), "not supported by Coracle") {
		return errRefused
	}
	if err != nil {
		return err
	}
	name, uid := metadataOf(created).GetName(), metadataOf(created).GetUID()
	err = errChanged
	for attempt := 0; attempt < 100 && err == errChanged; attempt++ {
		err = readEveryWay(own, json, name)
	}
	options := metav1.NewDeleteOptions(0)
	options.Preconditions = metav1.NewUIDPreconditions("another")
	if wrong := own.request("DELETE").Name(name).Body(options).Do(background).Error(); err == nil && !errors.IsConflict(wrong) {
		err = fmt.Errorf("a delete with another UID returned %v", wrong)
	}
	options.Preconditions.UID = &uid
	if failed := own.request("DELETE").Name(name).Body(options).Do(background).Error(); err == nil {
		err = failed
	}
	gone := eventually(func() bool {
		// Nothing here removes the finalizers of volumes or of Jobs' Pods at once.
		own.rest.Patch("application/merge-patch+json").NamespaceIfScoped(namespace, own.namespaced).Resource(own.name).Name(name).
			Body([]byte(`{"metadata":{"finalizers":null}}`)).Do(background)
		_, err := own.get(name)
		return errors.IsNotFound(err)
	})
	if err == nil && !gone {
		err = fmt.Errorf("it is not deleted")
	}
	return err
}
