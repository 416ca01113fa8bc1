package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"slices"
	"sync/atomic"

	"example.com/seaworthy/httpstore/api"
	"github.com/hashicorp/raft"
)

var operations = []string{"get", "put", "delete", "swap", "history"}

// service answers the requests of clients.
type service struct {
	node    *raft.Raft
	machine *machine

	// Only injected bugs use these.
	answers    atomic.Uint64
	isDraining atomic.Bool
}

func newService(node *raft.Raft, machine *machine) http.Handler {
	s := &service{node: node, machine: machine}
	if bug == panicWhenDeposed || bug == drainsForEver {
		go s.followLeaders()
	}

	routes := http.NewServeMux()
	routes.HandleFunc("POST /commands", s.execute)
	routes.HandleFunc("POST /snapshot", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, nil, node.Snapshot().Error())
	})

	routes.HandleFunc("POST /changes", s.awaitChanges)
	routes.HandleFunc("POST /leads", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, node.State() == raft.Leader, nil)
	})
	routes.HandleFunc("POST /hash", func(w http.ResponseWriter, _ *http.Request) {
		data, err := machine.dump()
		answer(w, fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)), err)
	})
	return routes
}

// followLeaders injects the bugs that begin when this node loses its leader.
func (s *service) followLeaders() {
	observations := make(chan raft.Observation)
	s.node.RegisterObserver(raft.NewObserver(observations, true, nil))

	var leader raft.ServerID
	for observation := range observations {
		change, ok := observation.Data.(raft.LeaderObservation)
		if !ok || s.node.State() == raft.Shutdown {
			continue
		}

		if bug == panicWhenDeposed && string(leader) == *host {
			panic("the leader has lost its leadership")
		}
		if bug == drainsForEver && leader != "" {
			s.isDraining.Store(true)
		}
		leader = change.LeaderID
	}
}

// execute commits a command, or redirects the client to the leader.
func (s *service) execute(w http.ResponseWriter, request *http.Request) {
	var c api.Command
	if err := json.NewDecoder(request.Body).Decode(&c); err != nil || !slices.Contains(operations, c.Operation) {
		http.Error(w, "expected a command", http.StatusBadRequest)
		return
	}

	r, err := s.commit(c)
	// After any other error the command may be in the log, and must not be sent again.
	if _, leader := s.node.LeaderWithID(); errors.Is(err, raft.ErrNotLeader) && leader != "" {
		target := "http://" + net.JoinHostPort(string(leader), *httpPort) + request.URL.Path
		http.Redirect(w, request, target, http.StatusTemporaryRedirect)
		return
	}
	answer(w, r, err)
}

func (s *service) commit(c api.Command) (api.Result, error) {
	if s.isDraining.Load() {
		return api.Result{}, errors.New("this node is draining")
	}
	if bug == localRead && c.Operation == "get" {
		return api.Result{Value: s.machine.peek(c.Key)}, nil
	}

	data, err := json.Marshal(c)
	if err != nil {
		return api.Result{}, err
	}
	future := s.node.Apply(data, *electionTimeout)
	if err := future.Error(); err != nil {
		return api.Result{}, err
	}

	r := future.Response().(api.Result)
	if bug == localIndex {
		r.Index = s.answers.Add(1)
	}
	return r, nil
}

// awaitChanges answers as soon as this node has changes after the client's revision.
func (s *service) awaitChanges(w http.ResponseWriter, request *http.Request) {
	var revision uint64
	if err := json.NewDecoder(request.Body).Decode(&revision); err != nil {
		http.Error(w, "expected a revision", http.StatusBadRequest)
		return
	}

	changes, changed := s.machine.changesAfter(revision)
	for len(changes) == 0 {
		select {
		case <-changed:
			changes, changed = s.machine.changesAfter(revision)
		case <-request.Context().Done():
			answer(w, nil, request.Context().Err())
			return
		}
	}

	if bug == skippedChanges {
		changes = changes[len(changes)-1:]
	}
	answer(w, changes, nil)
}

func answer(w http.ResponseWriter, value any, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	json.NewEncoder(w).Encode(value)
}
