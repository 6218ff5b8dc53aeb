// etcd-load ENDPOINTS measures puts and linearizable gets with etcd's Go client. It prints one figure a line.
// Every request counts, from the first one after the cluster has begun to serve.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const keysPerClient, valueBytes = 1000, 256

type request func(client *clientv3.Client, key string, random *rand.Rand) error

func put(client *clientv3.Client, key string, random *rand.Rand) error {
	value := make([]byte, valueBytes)
	random.Read(value)
	_, err := client.Put(context.Background(), key, string(value))
	return err
}

func get(client *clientv3.Client, key string, _ *rand.Rand) error {
	_, err := client.Get(context.Background(), key)
	return err
}

// measure runs closed loops, which are assigned to the nodes' connections in turn.
func measure(name string, connections []*clientv3.Client, clients int, duration time.Duration, send request) {
	var all []time.Duration
	var lock sync.Mutex
	var running sync.WaitGroup
	start := time.Now()
	for number := 0; number < clients; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			random := rand.New(rand.NewSource(start.UnixNano() + int64(number)))
			var latencies []time.Duration
			for began := time.Now(); began.Sub(start) < duration; began = time.Now() {
				key := fmt.Sprintf("load/%d/%d", number, len(latencies)%keysPerClient)
				if err := send(connections[(number+len(latencies))%len(connections)], key, random); err != nil {
					log.Fatal(err)
				}
				latencies = append(latencies, time.Since(began))
			}
			lock.Lock()
			defer lock.Unlock()
			all = append(all, latencies...)
		}(number)
	}
	running.Wait()
	rate := float64(len(all)) / time.Since(start).Seconds()
	sort.Slice(all, func(a, b int) bool { return all[a] < all[b] })
	fmt.Printf("%s, per second: %.0f\n", name, rate)
	fmt.Printf("%s, p99 in ms: %.1f\n", name, all[len(all)*99/100].Seconds()*1000)
}

func main() {
	var connections []*clientv3.Client
	for _, endpoint := range strings.Split(os.Args[1], ",") {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
		if err != nil {
			log.Fatal(err)
		}
		connections = append(connections, client)
	}
	measure("puts, 64 clients, first 20 s", connections, 64, 20*time.Second, put)
	measure("puts, 64 clients, next 8 s", connections, 64, 8*time.Second, put)
	measure("gets, 64 clients", connections, 64, 8*time.Second, get)
	measure("puts, one client", connections, 1, 3*time.Second, put)
}
