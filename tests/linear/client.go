package main

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// A client changes and reads pins on one mount, and records each operation.
type client struct {
	id      int
	seed    int64
	peer    int // the number of the mount, from 1
	mount   string
	chance  *rand.Rand
	history []record
	kept    []string // acknowledged pins that no client changes later
}

// pathOnly is O_PATH of Linux, which the syscall package lacks. The open sends no request of its own to pinfs.
const pathOnly = 0x200000

var (
	names atomic.Int64
	began = time.Now()
)

// now reads the monotonic clock of this process. The faults of the journey change only the clocks of peers.
func now() int64 { return time.Since(began).Microseconds() }

func cid(what string) string {
	sum := sha256.Sum256([]byte(what))
	raw := append([]byte{1, 0x55, 0x12, 0x20}, sum[:]...)
	text := base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(raw)
	return "b" + strings.ToLower(text)
}

// open opens the file of a pin in the folder pins/. The os package cannot open a file relative to a descriptor
// without further system calls.
func open(pins *os.File, what string, flags int) (*os.File, error) {
	for {
		fd, err := syscall.Openat(int(pins.Fd()), cid(what)+".json", flags|syscall.O_CLOEXEC, 0o644)
		if err == nil {
			return os.NewFile(uintptr(fd), what), nil
		}
		if err != syscall.EINTR {
			return nil, &os.PathError{Op: "open", Path: what, Err: err}
		}
	}
}

func writePin(pins *os.File, what, name string) error {
	file, err := open(pins, what, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	_, err = file.WriteString(`{"name":"` + name + `"}` + "\n")
	if closing := file.Close(); err == nil {
		return closing
	}
	return err
}

// readPin returns the name of a pin, or noPin.
func readPin(pins *os.File, what string) (string, error) {
	file, err := open(pins, what, os.O_RDONLY)
	if errors.Is(err, syscall.ENOENT) {
		return noPin, nil
	}
	if err != nil {
		return noPin, err
	}
	defer file.Close()
	text, err := io.ReadAll(file)
	if err != nil {
		return noPin, err
	}
	if len(text) == 0 {
		return noPin, errors.New("read: another client is creating the file")
	}
	var doc struct{ Name string }
	if json.Unmarshal(text, &doc) != nil || doc.Name == "" {
		return fmt.Sprintf("invalid:%x", text), nil // no client has written this name, so the check fails
	}
	return doc.Name, nil
}

// removePin makes one system call (os.Remove tries another one after a failure, and returns its error), on a
// thread that ends with it: a thread that removes a pin and then fails to write it gets the old pin back.
func removePin(pins *os.File, what string) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		result <- syscall.Unlinkat(int(pins.Fd()), cid(what)+".json")
	}()
	if err := <-result; err != nil {
		return &os.PathError{Op: "unlink", Path: what, Err: err}
	}
	return nil
}

// look reads a pin after a barrier. A mount shows the local pinset, which may be outdated. But when a change through
// the same peer is acknowledged, all earlier changes have been applied there.
func (c *client) look(pins *os.File, what string) (string, error) {
	if err := writePin(pins, fmt.Sprintf("barrier %d", c.id), fmt.Sprint(names.Add(1))); err != nil {
		return noPin, errors.New("barrier: " + resultOf(err))
	}
	return readPin(pins, what)
}

func (c *client) keep(pins *os.File) {
	what := fmt.Sprintf("kept %d of %d", names.Add(1), c.seed)
	if writePin(pins, what, "kept") == nil {
		c.kept = append(c.kept, cid(what))
	}
}

// step makes one random operation. All of its calls use one descriptor of pins/, and so reach the same process. By
// its path, a pin would seem to be missing while a restarted peer replaces its mount.
func (c *client) step(pins *os.File, keys int) {
	var err error
	op := record{call: now(), client: c.id, peer: c.peer, key: c.chance.Intn(keys), name: noPin}
	what := fmt.Sprintf("key %d of %d", op.key, c.seed)
	switch c.chance.Intn(6) {
	case 0, 1:
		op.action, op.name = pin, fmt.Sprintf("n%d", names.Add(1))
		err = writePin(pins, what, op.name)
	case 2:
		op.action = unpin
		err = removePin(pins, what)
	case 3:
		c.keep(pins)
		return
	default:
		op.action = read
		op.name, err = c.look(pins, what)
	}
	op.end, op.result = now(), resultOf(err)
	c.history = append(c.history, op)
}

func (c *client) run(keys int, until time.Time) {
	for time.Now().Before(until) {
		pins, err := os.OpenFile(filepath.Join(c.mount, "pins"), pathOnly, 0)
		if err == nil {
			c.step(pins, keys)
			pins.Close()
			_, err = os.Stat(c.mount)
		}
		if err != nil { // the peer is down
			time.Sleep(50 * time.Millisecond)
		}
	}
}
