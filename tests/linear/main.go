// linear runs many concurrent clients of a cluster, each on the mount of one peer, and checks that
// their results are linearizable: one pinset, changed by one client at a time, could have given them.
//
//	linear [-seconds N] [-clients N] [-keys N] [-seed N] [-kept FILE] [-history FILE] MOUNT...
//	linear -history FILE
//
// The second form checks a recorded history. The exit status is 1 if the check fails, and 2 after another error.
// client.go records the operations, history.go has their format, and check.go has the model.
package main

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

var (
	seconds     = flag.Int("seconds", 10, "duration of the test")
	clients     = flag.Int("clients", 2, "number of clients on each mount")
	keys        = flag.Int("keys", 6, "number of pins that all clients change")
	seed        = flag.Int64("seed", 1, "seed of the operations")
	keptFile    = flag.String("kept", "", "file for the CIDs that must remain pinned")
	historyFile = flag.String("history", "", "file for all operations and their results")
)

func exitAfter(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

// save writes a file, unless its path is empty.
func save(path, text string) {
	if path != "" {
		exitAfter(os.WriteFile(path, []byte(text), 0o644))
	}
}

// runClients returns the operations of all clients in the order of their calls, and writes both files.
func runClients(mounts []string) []record {
	var all []*client
	var wait sync.WaitGroup
	until := time.Now().Add(time.Duration(*seconds) * time.Second)
	for i := range *clients * len(mounts) {
		c := &client{id: i, seed: *seed, peer: i%len(mounts) + 1, mount: mounts[i%len(mounts)]}
		c.chance = rand.New(rand.NewSource(*seed*1000 + int64(i)))
		all = append(all, c)
		wait.Add(1)
		go func() {
			defer wait.Done()
			c.run(*keys, until)
		}()
	}
	wait.Wait()

	var history []record
	var kept strings.Builder
	for _, c := range all {
		history = append(history, c.history...)
		for _, cid := range c.kept {
			kept.WriteString(cid + "\n")
		}
	}
	sort.SliceStable(history, func(i, j int) bool { return history[i].call < history[j].call })
	save(*keptFile, kept.String())
	save(*historyFile, "# began at "+began.UTC().Format(time.RFC3339Nano)+"\n"+formatHistory(history))
	return history
}

func main() {
	var history []record
	flag.Parse()
	if flag.NArg() > 0 {
		history = runClients(flag.Args())
	} else {
		var err error
		history, err = loadHistory(*historyFile)
		exitAfter(err)
	}
	if !judge(history) {
		os.Exit(1)
	}
}
