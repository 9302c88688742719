// Times what a controller does, with client-go's typed client and its default encoding.
// Prints the seconds, then the media types that were requested and received.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/workqueue"
)

const workers = 16

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: client-go sync NAMESPACE COUNT | create NAMESPACE COUNT POD-JSON")
	}
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	config.QPS = -1 // no client-side rate limit
	recorder := &mediaRecorder{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		recorder.next = next
		return recorder
	})
	pods := must(typed.NewForConfig(config)).Pods(os.Args[2])
	count := must(strconv.Atoi(os.Args[3]))

	start := time.Now()
	if os.Args[1] == "create" {
		create(pods, count, os.Args[4])
	} else {
		syncInformer(pods, count)
	}
	fmt.Printf("%f\n%s\n", time.Since(start).Seconds(), recorder.media)
}

func create(pods typed.PodInterface, count int, manifest string) {
	var template core.Pod
	if err := json.Unmarshal([]byte(manifest), &template); err != nil {
		log.Fatal(err)
	}
	workqueue.ParallelizeUntil(context.Background(), workers, count, func(number int) {
		pod := template.DeepCopy()
		pod.Name += strconv.Itoa(number)
		must(pods.Create(context.Background(), pod, meta.CreateOptions{}))
	})
}

func syncInformer(pods typed.PodInterface, count int) {
	ctx := context.Background()
	informer := cache.NewSharedInformer(&cache.ListWatch{
		ListFunc:  func(options meta.ListOptions) (runtime.Object, error) { return pods.List(ctx, options) },
		WatchFunc: func(options meta.ListOptions) (watch.Interface, error) { return pods.Watch(ctx, options) },
	}, &core.Pod{}, 0)
	go informer.Run(ctx.Done())
	for !informer.HasSynced() { // WaitForCacheSync would round up to 100 ms
		time.Sleep(2 * time.Millisecond)
	}
	if synced := len(informer.GetStore().ListKeys()); synced != count {
		log.Fatalf("the informer has %d pods, not %d", synced, count)
	}
}

// mediaRecorder notes the media types of the first request.
type mediaRecorder struct {
	next  http.RoundTripper
	once  sync.Once
	media string
}

func (r *mediaRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := r.next.RoundTrip(request)
	if err == nil {
		r.once.Do(func() {
			r.media = "accepts " + request.Header.Get("Accept") + ", got " + response.Header.Get("Content-Type")
		})
	}
	return response, err
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
