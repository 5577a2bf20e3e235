package remote_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// closingReader is an endless input that closes the client after left bytes have been read.
type closingReader struct {
	client *remote.Client
	left   int
}

func (c *closingReader) Read(p []byte) (int, error) {
	if c.left -= len(p); c.left < 0 {
		_ = c.client.Close()
	}
	return len(p), nil
}

// The writer, the reader, the command's exit and the next request race to notice a closed connection. All of
// them must report ErrClosed.
func TestRun_ConcurrentCloseReturnsErrClosed(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	for i := range 60 {
		client, err := remote.Dial(t.Context(), server.Host())
		if err != nil {
			t.Fatal(err)
		}
		script := remote.Script{Text: "while echo talking; do head -c 100000 >/dev/null; done", Limit: 1 << 30}
		var input io.Reader = &closingReader{client, i * 20_000}
		if i%3 == 0 { // close at an arbitrary time, including while the session is opening
			input = nil
			time.AfterFunc(time.Duration(i)*200*time.Microsecond, func() { _ = client.Close() })
		}
		script.Stdin = input
		if _, err := client.Run(t.Context(), script); !errors.Is(err, remote.ErrClosed) {
			t.Errorf("closed at moment %d: got %v, want ErrClosed", i, err)
		}
	}
}
