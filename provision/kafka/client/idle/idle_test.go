package idle

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// node is a broker in memory. It responds to every request except ListGroups with an empty response.
type node struct {
	mu       sync.Mutex
	conns    []net.Conn
	requests []string
}

func (n *node) DialContext(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns = append(n.conns, server)
	go n.serve(server)
	return client, nil
}

func (n *node) serve(conn net.Conn) {
	for {
		frame, err := rawrequest.ReadFrame(conn, nil, 1<<20)
		if err != nil {
			return
		}
		request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
		request.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
		n.mu.Lock()
		n.requests = append(n.requests, kmsg.NameForKey(request.Key()))
		n.mu.Unlock()
		if request.Key() == int16(kmsg.ListGroups) {
			continue
		}
		body := slices.Clone(frame[4:8])
		if request.IsFlexible() && request.Key() != int16(kmsg.ApiVersions) {
			body = append(body, 0)
		}
		body = request.ResponseKind().AppendTo(body)
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

func (n *node) restart() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		_ = conn.Close()
	}
}

func (n *node) expect(t *testing.T, dials int, requests ...string) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.conns) != dials || !slices.Equal(n.requests, requests) {
		t.Errorf("got %d dials and %v, want %d and %v", len(n.conns), n.requests, dials, requests)
	}
}

const address = "broker:9092"

func accessOf(d Dialer) adminapi.Access {
	return adminapi.Access{Client: "test", Version: sarama.V3_9_0_0, Negotiates: true, Dialer: d, Answer: time.Minute}
}

func metadata(t *testing.T, d Dialer) {
	t.Helper()
	if _, err := accessOf(d).Exchange(t.Context(), address, kmsg.NewPtrMetadataRequest()); err != nil {
		t.Fatal(err)
	}
}

func TestDialer_SaramaNegotiatesOnce(t *testing.T) {
	n := new(node)
	d := Dialer{Dialer: n, Pool: new(Pool)}
	defer d.Pool.Close()
	access := accessOf(d)
	for range 3 {
		_, err := adminapi.WithConn(t.Context(), access.Config(t.Context()), address,
			func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
				return b.GetMetadata(sarama.NewMetadataRequest(access.Version, nil))
			})
		if err != nil {
			t.Fatal(err)
		}
	}
	n.expect(t, 1, "ApiVersions", "Metadata", "Metadata", "Metadata")

	// The response also has the finalized feature levels, which change while the broker runs.
	if _, err := access.Features(t.Context(), address); err != nil {
		t.Fatal(err)
	}
	n.expect(t, 1, "ApiVersions", "Metadata", "Metadata", "Metadata", "ApiVersions")
}

func TestDialer_OpensNewConnection(t *testing.T) {
	for name, between := range map[string]func(*node, *Dialer){
		"after a restart":          func(n *node, _ *Dialer) { n.restart() },
		"after the idle timeout":   func(*node, *Dialer) { time.Sleep(idleTimeout) },
		"for another scope":        func(_ *node, d *Dialer) { d.Scope = "other" },
		"after the pool is closed": func(_ *node, d *Dialer) { d.Pool.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := new(node)
				d := Dialer{Dialer: n, Pool: new(Pool)}
				defer d.Pool.Close()
				metadata(t, d)
				metadata(t, d)
				between(n, &d)
				synctest.Wait()
				metadata(t, d)
				n.expect(t, 2, "Metadata", "Metadata", "Metadata")
			})
		})
	}
}

func TestLease_UnfinishedRequestClosesConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(node)
		d := Dialer{Dialer: n, Pool: new(Pool)}
		defer d.Pool.Close()
		conn, _ := d.DialBroker(t.Context(), address, false)
		request := kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrListGroupsRequest(), 1)
		if _, err := conn.Write(request); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		_ = conn.Close()
		metadata(t, d)
		n.expect(t, 2, "ListGroups", "Metadata")
	})
}

func TestLease_IsUnusableAfterClose(t *testing.T) {
	d := Dialer{Dialer: new(node), Pool: new(Pool)}
	defer d.Pool.Close()
	conn, _ := d.DialBroker(t.Context(), address, false)
	_ = conn.Close()
	_, writeErr := io.WriteString(conn, "late")
	_, readErr := conn.Read(make([]byte, 1))
	for _, err := range []error{writeErr, readErr, conn.SetDeadline(time.Now()), conn.Close()} {
		if !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v, want net.ErrClosed", err)
		}
	}
	metadata(t, d)
}

func TestFrames_CountsAnySplit(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var stream []byte
		ends := []int{0}
		for range 5 {
			size := random.IntN(4) * random.IntN(300)
			stream = append(binary.BigEndian.AppendUint32(stream, uint32(size)), make([]byte, size)...)
			ends = append(ends, len(stream))
		}
		var f frames
		for seen := 0; seen < len(stream); {
			next := min(seen+1+random.IntN(9), len(stream))
			f.count(stream[seen:next])
			seen = next
			complete, atEnd := slices.BinarySearch(ends, seen)
			if !atEnd {
				complete--
			}
			if f.complete != complete || f.partial() == atEnd {
				t.Fatalf("after %d bytes of the frames %v: got %+v, want %d complete", seen, ends, f, complete)
			}
		}
	}
}
