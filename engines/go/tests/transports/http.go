//go:build seaworthy

// This file gives the Raft of examples/threaded a transport on net/http. A test copies it into that package.

package threaded

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"time"
)

// HTTPTransport posts each call as JSON.
type HTTPTransport struct {
	addressOf func(id int) string
	client    http.Client
}

// NewTransport returns a transport whose calls fail after a timeout.
func NewTransport(addressOf func(id int) string, timeout time.Duration) *HTTPTransport {
	return &HTTPTransport{addressOf, http.Client{Timeout: timeout}}
}

// Call implements [Transport].
func (t *HTTPTransport) Call(to int, method string, request, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	response, err := t.client.Post("http://"+t.addressOf(to)+"/"+method, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if body, err = io.ReadAll(response.Body); err != nil {
		return err
	}
	return json.Unmarshal(body, reply)
}

// Serve answers the calls of other nodes, and never returns.
func (*HTTPTransport) Serve(address string, node *Node) {
	handle("RequestVote", node.RequestVote)
	handle("AppendEntries", node.AppendEntries)
	handle("InstallSnapshot", node.InstallSnapshot)
	panic(http.ListenAndServe(address, nil))
}

func handle[A, R any](name string, method func(*A, *R) error) {
	http.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
		request, reply := new(A), new(R)
		if json.NewDecoder(r.Body).Decode(request) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}

		// The Raft panics after an error of its disk, and net/http would recover from that.
		result := make(chan error)
		go func() { result <- method(request, reply) }()
		if <-result != nil {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		json.NewEncoder(w).Encode(reply)
	})
}
