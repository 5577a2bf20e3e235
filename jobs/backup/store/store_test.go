package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestDir_OnlyOneWriterCreatesAnObject(t *testing.T) {
	d := Dir(t.TempDir())
	var wg sync.WaitGroup
	var winners, winner atomic.Int32
	for i := range int32(8) {
		wg.Go(func() {
			if err := d.Create(t.Context(), "a/b/c", []byte{byte(i)}); err == nil {
				winners.Add(1)
				winner.Store(i)
			} else if !errors.Is(err, fs.ErrExist) {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if data, err := d.Get(t.Context(), "a/b/c"); err != nil || winners.Load() != 1 || data[0] != byte(winner.Load()) {
		t.Errorf("got %v, %v with %d winners", data, err, winners.Load())
	}
	err := errors.Join(d.Delete(t.Context(), "a/b/c"), d.Delete(t.Context(), "a/b/c"))
	if names, _ := d.List(t.Context(), "."); err != nil || fmt.Sprint(names) != "[tmp]" {
		t.Errorf("after the deletion: got %v, %v", names, err)
	}
}

// Large objects are written in aligned chunks, followed by the rest.
func TestDir_StoresObjectsOfAnySize(t *testing.T) {
	d, data := Dir(t.TempDir()), make([]byte, 9<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	for _, size := range []int{0, 1, 1<<20 - 1, 1 << 20, 4<<20 - 1, 4 << 20, 4<<20 + 1, 8<<20 + 4097} {
		key, want := fmt.Sprint(size), data[1:1+size]
		err := d.Create(t.Context(), key, want)
		if got, _ := d.Get(t.Context(), key); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d bytes: read %d other bytes, %v", size, len(got), err)
		}
	}
}

func TestDir_RemovesOnlyItsAbandonedFiles(t *testing.T) {
	d := Dir(t.TempDir())
	for _, key := range []string{"tmp/weir-1", "tmp/notes", "a"} {
		if err := errors.Join(d.Create(t.Context(), key, nil), os.Chtimes(d.path(key), time.Time{}, time.Unix(1, 0))); err != nil {
			t.Fatal(err)
		}
	}
	if names, err := d.List(t.Context(), tempDir); fmt.Sprint(names) != "[notes]" {
		t.Errorf("got %v, %v", names, err)
	}
}

func TestDir_Refuses(t *testing.T) {
	d := Dir(t.TempDir())
	if err := (d + "/unmounted").Create(t.Context(), "a", nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing root: got %v", err)
	}
	if err := errors.Join(d.Create(t.Context(), "a", nil), os.Truncate(d.path("a"), MaxObjectBytes+1)); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Get(t.Context(), "a"); !errors.Is(err, ErrTooLarge) {
		t.Errorf("large object: got %v", err)
	}
}

// TestBackup_Acceptance_Soak uses a real S3 server, which never ignores the condition.
func TestCheckExclusive_S3(t *testing.T) {
	for status, want := range map[int]string{http.StatusPreconditionFailed: "<nil>", http.StatusOK: "conditional writes", http.StatusForbidden: "credentials are wrong"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("If-None-Match") == "*" && r.URL.Path == "/bucket/prod/weir-backup" {
				w.WriteHeader(status)
			}
		}))
		s, err := Open("s3://bucket/prod/?region=x&endpoint="+server.URL, S3Options{AccessKeyID: "id", SecretAccessKey: "secret"})
		if err == nil {
			err = CheckExclusive(t.Context(), s)
		}
		if server.Close(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("status %d: got %v, want %q", status, err, want)
		}
	}
}
