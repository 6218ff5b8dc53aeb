// etcd-load ENDPOINTS put|get|renew CALLERS DURATION measures a cluster with etcd's Go client, and prints a sample as JSON.
// It has one connection to each endpoint, and each caller uses them in turn.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const valueBytes, leaseSeconds = 256, 3600

// caller is the state of one closed loop.
type caller struct {
	number    int
	random    *rand.Rand
	lastKey   string
	lease     clientv3.LeaseID
	latencies []time.Duration
}

type call func(*caller, *clientv3.Client) error

// A load's first call runs on each connection before the clock starts.
var loads = map[string]struct{ first, measured call }{
	"put":   {(*caller).put, (*caller).put},
	"get":   {(*caller).put, (*caller).get},
	"renew": {(*caller).grant, (*caller).renew},
}

// put writes a key that no earlier call has written.
func (c *caller) put(client *clientv3.Client) error {
	value := make([]byte, valueBytes)
	c.random.Read(value)
	c.lastKey = fmt.Sprintf("new/%d/%x", c.number, time.Now().UnixNano())
	_, err := client.Put(context.Background(), c.lastKey, string(value))
	return err
}

// get is linearizable.
func (c *caller) get(client *clientv3.Client) error {
	found, err := client.Get(context.Background(), c.lastKey)
	if err == nil && len(found.Kvs) != 1 {
		return fmt.Errorf("%s is missing", c.lastKey)
	}
	return err
}

func (c *caller) grant(client *clientv3.Client) error {
	granted, err := client.Grant(context.Background(), leaseSeconds)
	if err == nil {
		c.lease = granted.ID
	}
	return err
}

// renew opens a stream for each renewal.
func (c *caller) renew(client *clientv3.Client) error {
	_, err := client.KeepAliveOnce(context.Background(), c.lease)
	return err
}

func together(callers []*caller, work func(*caller)) {
	var running sync.WaitGroup
	for _, each := range callers {
		running.Add(1)
		go func(each *caller) {
			defer running.Done()
			work(each)
		}(each)
	}
	running.Wait()
}

func report(callers []*caller, elapsed time.Duration) {
	var all []time.Duration
	for _, each := range callers {
		all = append(all, each.latencies...)
	}
	sort.Slice(all, func(a, b int) bool { return all[a] < all[b] })
	check(json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"Count":    len(all),
		"Seconds":  elapsed.Seconds(),
		"MedianMs": all[len(all)/2].Seconds() * 1000,
		"P99Ms":    all[len(all)*99/100].Seconds() * 1000,
	}))
}

func main() {
	if len(os.Args) != 5 || loads[os.Args[2]].first == nil {
		log.Fatal("usage: etcd-load ENDPOINTS put|get|renew CALLERS DURATION")
	}
	load := loads[os.Args[2]]
	count, err := strconv.Atoi(os.Args[3])
	check(err)
	duration, err := time.ParseDuration(os.Args[4])
	check(err)

	var connections []*clientv3.Client
	for _, endpoint := range strings.Split(os.Args[1], ",") {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
		check(err)
		connections = append(connections, client)
	}
	var callers []*caller
	for number := 0; number < count; number++ {
		callers = append(callers, &caller{number: number, random: rand.New(rand.NewSource(time.Now().UnixNano()))})
	}
	together(callers, func(c *caller) {
		for _, client := range connections {
			check(load.first(c, client))
		}
	})

	start := time.Now()
	together(callers, func(c *caller) {
		for began := time.Now(); began.Sub(start) < duration; began = time.Now() {
			check(load.measured(c, connections[(c.number+len(c.latencies))%len(connections)]))
			c.latencies = append(c.latencies, time.Since(began))
		}
	})
	report(callers, time.Since(start))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
