// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/pager"
	"k8s.io/kube-openapi/pkg/handler3"
	"k8s.io/kube-openapi/pkg/spec3"
)

func eventually(condition func() bool) bool {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}

func core(c client, kind string) resource {
	return c.resource(corev1.SchemeGroupVersion.WithKind(kind))
}

// Together they are larger than one chunk of a list, and are therefore streamed and compressed.
func checkLargeList(c client) error {
	const count = 40
	maps := core(c, "ConfigMap")
	labels := map[string]string{"large": "yes"}
	data := map[string]string{"text": strings.Repeat("<é\x00>", 2000)}
	for i := 0; i < count; i++ {
		if _, err := maps.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "large-", Labels: labels}, Data: data}); err != nil {
			return err
		}
	}
	selected := metav1.ListOptions{LabelSelector: "large=yes"}
	for _, size := range []int64{0, 7} {
		pages := pager.New(pager.SimplePageFunc(maps.list))
		pages.PageSize = size
		whole := 0
		err := pages.EachListItem(background, selected, func(item runtime.Object) error {
			if reflect.DeepEqual(item.(*corev1.ConfigMap).Data, data) {
				whole++
			}
			return nil
		})
		if err != nil || whole != count {
			return fmt.Errorf("pages of %d have %d whole items: %v", size, whole, err)
		}
	}
	partial, err := metadata.NewForConfigOrDie(c.config).Resource(corev1.SchemeGroupVersion.WithResource("configmaps")).
		Namespace(namespace).List(background, selected)
	if err != nil || len(partial.Items) != count {
		return fmt.Errorf("the list of metadata is incomplete: %v", err)
	}
	if err := checkInitialEvents(maps, selected, count); err != nil {
		return err
	}
	if err := maps.request("DELETE").Param("labelSelector", selected.LabelSelector).Body(&metav1.DeleteOptions{}).Do(background).Error(); err != nil {
		return fmt.Errorf("deletecollection: %w", err)
	}
	left, err := maps.list(selected)
	if err == nil && meta.LenList(left) != 0 {
		return fmt.Errorf("deletecollection left %d items", meta.LenList(left))
	}
	return err
}

// This is how current informers list.
func checkInitialEvents(of resource, options metav1.ListOptions, count int) error {
	options.Watch, options.AllowWatchBookmarks = true, true
	options.SendInitialEvents, options.ResourceVersionMatch = &options.Watch, metav1.ResourceVersionMatchNotOlderThan
	watcher, err := of.query(options).Watch(background)
	if err != nil {
		return err
	}
	defer watcher.Stop()
	for event := range watcher.ResultChan() {
		if event.Type == "ADDED" {
			count--
			continue
		}
		if count != 0 || event.Type != "BOOKMARK" || metadataOf(event.Object).GetAnnotations()[metav1.InitialEventsAnnotationKey] != "true" {
			return fmt.Errorf("%d initial events are missing before %v", count, event)
		}
		return nil
	}
	return fmt.Errorf("the watch ended before its bookmark")
}

func podTemplate(name string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"app": name}},
		Spec:       corev1.PodSpec{SchedulerName: "none", Containers: []corev1.Container{{Name: "main", Image: "none"}}},
	}
}

func uniqueName(c client, prefix string) string {
	return prefix + "-" + strings.ToLower(strings.ReplaceAll(c.format.name, " ", "-"))
}

// Protobuf has a zero where JSON has nothing.
func checkScaleToZero(c client) error {
	template := podTemplate(uniqueName(c, "scaled"))
	deployments := c.resource(appsv1.SchemeGroupVersion.WithKind("Deployment"))
	spec := appsv1.DeploymentSpec{Selector: &metav1.LabelSelector{MatchLabels: template.Labels}, Template: template, Paused: true}
	if _, err := deployments.create(&appsv1.Deployment{ObjectMeta: template.ObjectMeta, Spec: spec}); err != nil {
		return err
	}
	scale := &autoscalingv1.Scale{ObjectMeta: metav1.ObjectMeta{Name: template.Name, Namespace: namespace}}
	if err := deployments.request("PUT").Name(template.Name).SubResource("scale").Body(scale).Do(background).Into(scale); err != nil {
		return err
	}
	scaled, err := deployments.get(template.Name)
	if err == nil && (*scaled.(*appsv1.Deployment).Spec.Replicas != 0 || scale.Status.Selector == "") {
		return fmt.Errorf("after %v the Deployment is %v", scale, scaled)
	}
	return err
}

// With a Retry-After, client-go would repeat the eviction ten times before it returns.
func checkRefusedEviction(c client) error {
	template := podTemplate(uniqueName(c, "guarded"))
	pods, budgets := core(c, "Pod"), c.resource(policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget"))
	if _, err := pods.create(&corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}); err != nil {
		return err
	}
	running := []byte(`{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}`)
	if err := pods.request("PATCH").SetHeader("Content-Type", "application/merge-patch+json").Name(template.Name).SubResource("status").
		Body(running).Do(background).Error(); err != nil {
		return err
	}
	one := intstr.FromInt32(1)
	spec := policyv1.PodDisruptionBudgetSpec{MinAvailable: &one, Selector: &metav1.LabelSelector{MatchLabels: template.Labels}}
	if _, err := budgets.create(&policyv1.PodDisruptionBudget{ObjectMeta: template.ObjectMeta, Spec: spec}); err != nil {
		return err
	}
	eventually(func() bool {
		budget, err := budgets.get(template.Name)
		return err == nil && budget.(*policyv1.PodDisruptionBudget).Status.CurrentHealthy == 1
	})
	err := pods.request("POST").Name(template.Name).SubResource("eviction").MaxRetries(0).
		Body(&policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Name: template.Name}}).Do(background).Error()
	if _, waits := errors.SuggestsClientDelay(err); waits || !errors.HasStatusCause(err, policyv1.DisruptionBudgetCause) {
		return fmt.Errorf("the eviction returned %#v", err)
	}
	return nil
}

// A leader that shuts down writes an empty holder, so that the next one need not wait.
func checkLeaseRelease(c client) error {
	leases, holder := c.resource(coordinationv1.SchemeGroupVersion.WithKind("Lease")), "leader"
	name := uniqueName(c, "election")
	lease, err := leases.create(&coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder}})
	if err != nil {
		return err
	}
	*lease.(*coordinationv1.Lease).Spec.HolderIdentity = ""
	released, err := leases.decode(leases.request("PUT").Name(name).Body(lease), "")
	if err == nil && !reflect.DeepEqual(released.(*coordinationv1.Lease).Spec, lease.(*coordinationv1.Lease).Spec) {
		return fmt.Errorf("the released Lease is %v", released)
	}
	return err
}

func checkErrors(c client) error {
	maps := core(c, "ConfigMap")
	_, err := maps.create(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "Not A Name"}})
	if cause, found := errors.StatusCause(err, metav1.CauseTypeFieldValueInvalid); !found || cause.Field != "metadata.name" {
		return fmt.Errorf("a bad name returned %#v", err)
	}
	if err := maps.request("GET").Param("timeout", "soon").Do(background).Error(); !errors.IsBadRequest(err) {
		return fmt.Errorf("a bad timeout returned %v", err)
	}
	return nil
}

// Every document must decode to the same after it was encoded again.
func checkOpenAPI(c client) error {
	raw := func(path string, into any) error {
		text, err := c.group(corev1.SchemeGroupVersion).Get().RequestURI(path).DoRaw(background)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, into)
	}
	var index handler3.OpenAPIV3Discovery
	if err := raw("/openapi/v3", &index); err != nil || len(index.Paths) == 0 {
		return fmt.Errorf("the index has no documents: %v", err)
	}
	for name, entry := range index.Paths {
		var first, second spec3.OpenAPI
		if err := raw(entry.ServerRelativeURL, &first); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		text, err := json.Marshal(&first)
		if err == nil {
			err = json.Unmarshal(text, &second)
		}
		if err != nil || !reflect.DeepEqual(first, second) {
			return fmt.Errorf("%s does not survive a round trip: %v", name, err)
		}
	}
	return nil
}

// check returns the exit status.
func check(kubeconfig, examplesPath string) int {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	must(err)
	config.QPS, config.WarningHandler = -1, ignoreWarnings{}
	var cancel context.CancelFunc
	background, cancel = context.WithTimeout(background, 20*time.Minute)
	defer cancel()
	passed, failed := 0, 0
	record := func(c client, what string, err error) {
		switch err {
		case nil:
			passed++
		case errRefused:
			fmt.Printf("not checked: %s is refused by name\n", what)
		default:
			failed++
			fmt.Printf("FAILED %s, as %s: %v\n", what, c.format.name, err)
		}
	}
	examples := readExamples(examplesPath)
	for _, each := range formats {
		c := client{config, each}
		for _, example := range examples {
			record(c, example.GetObjectKind().GroupVersionKind().Kind+" "+metadataOf(example).GetName(), checkExample(c, example))
		}
		record(c, "a large list", checkLargeList(c))
		record(c, "a scale to zero", checkScaleToZero(c))
		record(c, "a refused eviction", checkRefusedEviction(c))
		record(c, "the release of a Lease", checkLeaseRelease(c))
		record(c, "errors", checkErrors(c))
	}
	record(client{config, formats[0]}, "OpenAPI v3", checkOpenAPI(client{config, formats[0]}))
	fmt.Printf("%d examples; %d checks hold, %d do not\n", len(examples), passed, failed)
	return min(failed, 1)
}

type ignoreWarnings struct{}

func (ignoreWarnings) HandleWarningHeader(int, string, string) {}
