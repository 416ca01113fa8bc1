//go:build seaworthy

// Package seaworthy tells Seaworthy how to use your server. No other build includes it.
// Change it to your API or your client library, and run `seaworthy-go check-node`.
// See `seaworthy-go manual clients`.
package seaworthy

import (
	"context"
	"fmt"
	"io"
	"net/http"
	neturl "net/url"
	"strings"

	"seaworthy/client"
)

func init() {
	// A connection can have any type. Here it is the URL of a node.
	client.Register(client.Client[string]{
		Connect: func(ctx context.Context, node client.Node) (string, error) {
			return "http://" + node.Host + ":8000", nil
		},
		// The keys "." and ".." cannot be part of a path.
		// An error means that the write may have happened. Never send it again.
		Put: func(ctx context.Context, url, key, value string) error {
			_, err := send(ctx, http.MethodPut, url+"/keys/"+neturl.PathEscape(key), value)
			return err
		},

		// Get returns "" for a key without a value.
		Get: func(ctx context.Context, url, key string) (string, error) {
			return send(ctx, http.MethodGet, url+"/keys/"+neturl.PathEscape(key), "")
		},
		// Set this if your server does not promise that a read sees every earlier write.
		StaleReads: false,
	})
}

func send(ctx context.Context, method, url, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	switch {
	case response.Request.Method != method:
		return "", fmt.Errorf("a redirect has changed %s to %s", method, response.Request.Method)
	case method == http.MethodGet && response.StatusCode == http.StatusNotFound:
		return "", nil
	case response.StatusCode >= 300:
		return "", fmt.Errorf("%s: %s", response.Status, answer)
	}
	return string(answer), err
}
