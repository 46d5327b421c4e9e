package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// The actions of a record.
const (
	pin   = "pin"
	unpin = "unpin"
	read  = "read"
)

const (
	noPin = "-"  // in place of the name of a pin
	ok    = "ok" // the result of an operation that has succeeded
)

const heading = "# call (us), end (us), client, peer, key, action, name, result\n"

// A record is what a client saw of one operation, whatever its result. It is one line of a history file.
type record struct {
	call, end         int64 // microseconds since the start
	client, peer, key int
	action            string
	name              string // of the pin that was written or read
	result            string // ok, or "CALL: ERROR"
}

func resultOf(err error) string {
	var at *os.PathError
	switch {
	case err == nil:
		return ok
	case errors.As(err, &at):
		return at.Op + ": " + at.Err.Error()
	default:
		return err.Error()
	}
}

func formatHistory(history []record) string {
	var text strings.Builder
	text.WriteString(heading)
	for _, op := range history {
		fmt.Fprintf(&text, "%9d %9d %2d %d %d %-5s %-6s %s\n", op.call, op.end, op.client, op.peer, op.key, op.action,
			op.name, op.result)
	}
	return text.String()
}

func loadHistory(path string) ([]record, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var history []record
	for i, line := range strings.Split(string(text), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		var op record
		_, err := fmt.Sscan(line, &op.call, &op.end, &op.client, &op.peer, &op.key, &op.action, &op.name, &op.result)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		op.result = strings.Join(strings.Fields(line)[7:], " ")
		history = append(history, op)
	}
	return history, nil
}
