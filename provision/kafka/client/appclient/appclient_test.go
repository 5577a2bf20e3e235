package appclient

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

func TestUnreachable_ExcludesRejections(t *testing.T) {
	for _, c := range []struct {
		cause error
		want  bool
	}{
		{os.NewSyscallError("connect", syscall.ECONNREFUSED), true},
		{&net.DNSError{IsNotFound: true}, true},
		{io.EOF, true},
		{fmt.Errorf("authenticate as shop: %w", os.ErrDeadlineExceeded), true},
		{fmt.Errorf("authenticate as shop: %w", adminapi.ErrWrongPassword), false},
		{x509.UnknownAuthorityError{}, false},
		{&net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")}, false},
	} {
		if got := Unreachable(&net.OpError{Op: "dial", Err: c.cause}); got != c.want {
			t.Errorf("%v: got %t, want %t", c.cause, got, c.want)
		}
	}
}
