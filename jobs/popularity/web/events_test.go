package web

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// pipeListener is a net.Listener with unbuffered in-memory connections.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (p pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipeListener) Close() error   { return nil }
func (p pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// listen subscribes to an event stream and returns the connection and the response body.
func (p pipeListener) listen(t *testing.T, path string) (net.Conn, *bufio.Reader) {
	t.Helper()
	ours, theirs := net.Pipe()
	p.conns <- theirs
	if _, err := fmt.Fprintf(ours, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", path); err != nil {
		t.Fatal(err)
	}
	r, err := http.ReadResponse(bufio.NewReader(ours), nil)
	if err != nil || r.StatusCode != 200 || r.Header.Get("Content-Type") != "text/event-stream" {
		t.Fatalf("%v: %+v", err, r)
	}
	return ours, bufio.NewReader(r.Body)
}

// event reads one event, validates its data against the schema in openapi.json, and returns its type and data.
func event(t *testing.T, r *bufio.Reader, schema string) (kind, data string) {
	t.Helper()
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		if line = strings.TrimSuffix(line, "\n"); line == "" {
			break
		}
		if rest, ok := strings.CutPrefix(line, "event: "); ok {
			kind = rest
		} else if rest, ok := strings.CutPrefix(line, "data: "); ok {
			data = rest
		}
	}
	var value any
	if err := json.Unmarshal([]byte(data), &value); err != nil {
		t.Fatal(err)
	}
	if err := compile(t, "#/components/schemas/"+schema).Validate(value); err != nil {
		t.Errorf("%#v of %s", err, data)
	}
	return kind, data
}

// serve runs s on a pipeListener until the test ends.
func serve(t *testing.T, s *Server) pipeListener {
	p := pipeListener{make(chan net.Conn), make(chan struct{})}
	h := &http.Server{Handler: s.Local()}
	go func() { _ = h.Serve(p) }()
	t.Cleanup(func() { close(p.closed); _ = h.Close() })
	return p
}

func TestEvents_StreamsRankingsAndErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := serve(t, server())
		began := time.Now()
		conn, events := p.listen(t, "/v1/events")
		defer conn.Close()
		for range 3 {
			if kind, data := event(t, events, "Top"); kind != "top" || !strings.Contains(data, `"page":"page3"`) || strings.Contains(data, "<script>") {
				t.Errorf("got %s %s", kind, data)
			}
		}
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("three events took %s, want one at once and the others after a second each", took)
		}
		missing, errorEvents := p.listen(t, "/v1/events?view=rising")
		defer missing.Close()
		if kind, data := event(t, errorEvents, "Trouble"); kind != "problem" || !strings.Contains(data, `"code":409`) {
			t.Errorf("got %s %s, want a problem", kind, data)
		}
	})
}

func TestEvents_DisconnectsSlowClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := server()
		p := serve(t, s)
		slow, events := p.listen(t, "/v1/events")
		defer slow.Close()
		event(t, events, "Top")
		quick, fastEvents := p.listen(t, "/v1/events")
		defer quick.Close()
		for range 7 { // the slow client must not delay the fast one
			event(t, fastEvents, "Top")
		}
		synctest.Wait()
		if listening := len(s.feeds.sem); listening != 1 {
			t.Errorf("%d clients are listened to, want the one that reads", listening)
		}
	})
}

func TestEvents_FeedStopsWithoutClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := server()
		p := serve(t, s)
		for range 2 { // the feed must restart for the next client
			conn, events := p.listen(t, "/v1/events")
			event(t, events, "Top")
			conn.Close()
			time.Sleep(time.Minute) // fake time; the server notices the disconnect on its next write
			if len(s.feeds.byView) != 0 || len(s.feeds.sem) != 0 {
				t.Errorf("%d feeds are left, and %d clients", len(s.feeds.byView), len(s.feeds.sem))
			}
		}
	})
}

func TestEvents_RejectsClientsOverLimit(t *testing.T) {
	s := server()
	h := s.Local()
	for range maxListeners {
		s.feeds.sem <- struct{}{}
	}
	if w := get(t, h, "localhost", "/v1/events"); w.Code != 503 || w.Header().Get("Retry-After") == "" {
		t.Errorf("got %d %v, want a refusal that says when to come back", w.Code, w.Header())
	}
}
