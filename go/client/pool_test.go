package client

import (
	"context"
	"slices"
	"testing"
)

// counting returns a pool whose connections are numbered from 1.
func counting(onClose func(int)) *pool[int] {
	count := 0
	connect := func(context.Context, Node) (int, error) {
		count++
		return count, nil
	}
	return &pool[int]{client: &Client[int]{Connect: connect, Close: onClose}, open: map[route]*connection[int]{}}
}

func TestAFailedConnectionIsReplacedAtOnceAndClosedByItsLastUser(t *testing.T) {
	var closed []int
	p := counting(func(c int) { closed = append(closed, c) })
	first, _ := p.take(t.Context(), route{})
	shared, _ := p.take(t.Context(), route{})

	p.release(route{}, first, true)
	next, _ := p.take(t.Context(), route{})
	if shared.value != 1 || next.value != 2 || closed != nil {
		t.Fatal(shared.value, next.value, closed)
	}

	p.release(route{}, shared, true)
	p.release(route{}, next, false)
	if !slices.Equal(closed, []int{1}) {
		t.Fatal(closed)
	}
}

func TestWithoutCloseAConnectionOutlastsItsErrors(t *testing.T) {
	p := counting(nil)
	first, _ := p.take(t.Context(), route{})
	p.release(route{}, first, true)

	if next, _ := p.take(t.Context(), route{}); next != first {
		t.Fatal(next.value)
	}
}
