package topics

import (
	"bufio"
	"fmt"
	"io"
	"testing"
	"time"
)

func TestFlusher_FlushesWithoutFurtherWrites(t *testing.T) {
	shown, out := io.Pipe()
	f := &flusher{to: bufio.NewWriter(out)}
	for i := range 3 {
		fmt.Fprintln(f, "record", i)
	}
	all := make(chan error)
	go func() {
		_, err := io.ReadFull(shown, make([]byte, len("record 0\nrecord 1\nrecord 2\n")))
		all <- err
	}()
	select {
	case err := <-all:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(10 * time.Second):
		t.Error("not all records were shown, and no other came")
	}
}
