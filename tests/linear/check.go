package main

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"syscall"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	forever      = math.MaxInt64
	searchLimit  = 2 * time.Minute // for one key
	recordsShown = 30
)

// A step is an operation as the model sees it.
type step struct {
	action, name string
	needsPin     bool // for an unpin: its success proves that there was a pin
}

// The model of one key. Its state is the name of its pin.
var model = porcupine.Model{
	Init: func() any { return noPin },
	Step: func(state, in, _ any) (bool, any) {
		op := in.(step)
		switch op.action {
		case pin:
			return true, op.name
		case unpin:
			return !op.needsPin || state != noPin, noPin
		default:
			return op.name == state, state
		}
	},
}

// refused returns whether a change certainly had no effect. A file that was opened but not written to is no pin. If
// the peer is killed, a request that it has received ends with ECONNABORTED, and one that it has not with ENOTCONN.
// An error of the close comes after the pin was written.
func refused(op record) bool {
	call, reason, _ := strings.Cut(op.result, ": ")
	if call == "open" || call == "close" {
		return call == "open"
	}
	return slices.ContainsFunc([]syscall.Errno{
		syscall.EHOSTUNREACH, syscall.ENOENT, syscall.EROFS, syscall.EBUSY, syscall.EPERM,
		syscall.ENOTCONN, syscall.ENOSPC, syscall.ESTALE,
	}, func(code syscall.Errno) bool { return reason == code.Error() })
}

// mayRemoveNewFile returns whether another client had the file open for writing, on the same mount, during this
// unpin. A file that is being created can be removed like any other, so the unpin succeeds without a pin. That is so
// whatever the result of the write: it may have been refused before the unpin, or the peer may be killed after it.
func mayRemoveNewFile(removal record, history []record) bool {
	return slices.ContainsFunc(history, func(op record) bool {
		return op.action == pin && op.peer == removal.peer && !strings.HasPrefix(op.result, "open: ") &&
			op.call <= removal.end && removal.call <= op.end
	})
}

// check judges the history of one key as far as it was known at the time until. A change without a definite answer
// may have taken effect, may still do so, or never will.
func check(history []record, until int64) porcupine.CheckResult {
	var ops []porcupine.Operation
	for _, op := range history {
		answered := op.result == ok && op.end <= until
		if op.call > until || refused(op) || (op.action == read && !answered) {
			continue
		}
		needsPin := op.action == unpin && answered && !mayRemoveNewFile(op, history)
		if !answered {
			op.end = forever
		}
		ops = append(ops, porcupine.Operation{Input: step{op.action, op.name, needsPin}, Call: op.call, Return: op.end})
	}
	return porcupine.CheckOperationsTimeout(model, ops, searchLimit)
}

// explain prints the first answer that no order of the operations allows, and the operations around it.
func explain(history []record) {
	byEnd := slices.Clone(history)
	sort.SliceStable(byEnd, func(i, j int) bool { return byEnd[i].end < byEnd[j].end })
	wrong := byEnd[sort.Search(len(byEnd)-1, func(i int) bool { return check(history, byEnd[i].end) == porcupine.Illegal })]
	before := slices.DeleteFunc(slices.Clone(history), func(op record) bool { return op.call > wrong.end })
	fmt.Print(formatHistory(before[max(0, len(before)-recordsShown):]))
	fmt.Printf("key %d is not linearizable from the %s of client %d that ended at %d us\n", wrong.key, wrong.action,
		wrong.client, wrong.end)
}

// judge checks each key, prints the result, and returns whether the whole history is linearizable.
func judge(history []record) bool {
	byKey := map[int][]record{}
	answered, unanswered := 0, map[string]int{}
	for _, op := range history {
		byKey[op.key] = append(byKey[op.key], op)
		if op.result == ok {
			answered++
		} else if op.action != read && !refused(op) {
			unanswered[op.result]++
		}
	}
	fmt.Printf("%d operations, without an answer %v\n", answered, unanswered)
	linearizable := true
	for key, ops := range byKey {
		result := check(ops, forever)
		switch result {
		case porcupine.Illegal:
			explain(ops)
		case porcupine.Unknown:
			fmt.Printf("key %d has no verdict: the search did not end within %v\n", key, searchLimit)
		}
		linearizable = linearizable && result == porcupine.Ok
	}
	return linearizable
}
