// etcd-load ENDPOINTS PHASE... measures a cluster with etcd's Go client. It prints one figure a line.
// A phase is "LOAD:CALLERS:CONNECTIONS:SECONDS:NAME". One without a name is a warm-up, and prints nothing.
package main

import (
	"context"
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

const keysPerCaller, valueBytes, leaseSeconds = 1000, 256, 600

// caller is the state of one closed loop.
type caller struct {
	number, calls int
	random        *rand.Rand
	lease         clientv3.LeaseID
}

type load func(*caller, *clientv3.Client) error

var loads = map[string]load{"put": (*caller).put, "create": (*caller).create, "get": (*caller).get, "renew": (*caller).renew}

func (c *caller) key() string { return fmt.Sprintf("load/%d/%d", c.number, c.calls%keysPerCaller) }

func (c *caller) put(client *clientv3.Client) error { return c.write(client, c.key()) }

// create puts a key that no earlier call has written.
func (c *caller) create(client *clientv3.Client) error {
	return c.write(client, fmt.Sprintf("new/%d/%x", c.number, time.Now().UnixNano()))
}

func (c *caller) write(client *clientv3.Client, key string) error {
	value := make([]byte, valueBytes)
	c.random.Read(value)
	_, err := client.Put(context.Background(), key, string(value))
	return err
}

// get is linearizable, and reads the keys of put.
func (c *caller) get(client *clientv3.Client) error {
	_, err := client.Get(context.Background(), c.key())
	return err
}

// renew opens a stream for each renewal. A caller's first call also grants its lease.
func (c *caller) renew(client *clientv3.Client) error {
	if c.lease == clientv3.NoLease {
		granted, err := client.Grant(context.Background(), leaseSeconds)
		if err != nil {
			return err
		}
		c.lease = granted.ID
	}
	_, err := client.KeepAliveOnce(context.Background(), c.lease)
	return err
}

// measure runs closed loops, each of which uses the connections in turn.
func measure(name string, connections []*clientv3.Client, callers int, duration time.Duration, send load) {
	var all []time.Duration
	var lock sync.Mutex
	var running sync.WaitGroup
	start := time.Now()
	for number := 0; number < callers; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			own := &caller{number: number, random: rand.New(rand.NewSource(start.UnixNano() + int64(number)))}
			var latencies []time.Duration
			for began := time.Now(); began.Sub(start) < duration; began = time.Now() {
				if err := send(own, connections[(number+own.calls)%len(connections)]); err != nil {
					log.Fatal(err)
				}
				own.calls++
				latencies = append(latencies, time.Since(began))
			}
			lock.Lock()
			defer lock.Unlock()
			all = append(all, latencies...)
		}(number)
	}
	running.Wait()
	if name == "" {
		return
	}
	rate := float64(len(all)) / time.Since(start).Seconds()
	sort.Slice(all, func(a, b int) bool { return all[a] < all[b] })
	fmt.Printf("%s, per second: %.0f\n", name, rate)
	fmt.Printf("%s, p99 in ms: %.1f\n", name, all[len(all)*99/100].Seconds()*1000)
}

func main() {
	endpoints := strings.Split(os.Args[1], ",")
	var connections []*clientv3.Client
	for _, phase := range os.Args[2:] {
		parts := strings.SplitN(phase, ":", 5)
		if len(parts) < 5 || loads[parts[0]] == nil {
			log.Fatalf("%q is not put|create|get|renew:CALLERS:CONNECTIONS:SECONDS:NAME", phase)
		}
		wanted := number(parts[2])
		for len(connections) < wanted {
			connections = append(connections, connect(endpoints[len(connections)%len(endpoints)]))
		}
		measure(parts[4], connections[:wanted], number(parts[1]), time.Duration(number(parts[3]))*time.Second, loads[parts[0]])
	}
}

func connect(endpoint string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func number(text string) int {
	value, err := strconv.Atoi(text)
	if err != nil {
		log.Fatal(err)
	}
	return value
}
