package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// mock starts a server on the loopback interface. Its dialer reaches nothing else.
func mock(t *testing.T, handle http.HandlerFunc) *Role {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return &Role{Endpoint: server.URL, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != server.Listener.Addr().String() {
			t.Errorf("unexpected connection to %s", address)
			return nil, errors.New("only the mock is reachable")
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
}

func mockBucket(t *testing.T, o S3Options, handle http.HandlerFunc) Store {
	server := mock(t, handle)
	o.Dial = server.Dial
	s, err := Open("s3://bucket/prod?region=x&endpoint="+server.Endpoint, o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// mockRole requires IMDSv2.
func mockRole(t *testing.T, credentials func() string) *Role {
	return mock(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.Method + " " + r.URL.Path + " " + r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") + r.Header.Get("X-aws-ec2-metadata-token") {
		case "PUT /latest/api/token 60":
			fmt.Fprint(w, "session")
		case "GET /latest/meta-data/iam/security-credentials/ session":
			fmt.Fprintln(w, "kafka-backup")
		case "GET /latest/meta-data/iam/security-credentials/kafka-backup session":
			fmt.Fprint(w, credentials())
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
}

func TestRole_RenewsOnlyExpiringCredentials(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "workstation")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "workstation")
	var issued atomic.Int64
	role := mockRole(t, func() string {
		n := issued.Add(1)
		expires := time.Now().Add(time.Minute + time.Duration(n-1)*6*time.Hour)
		return fmt.Sprintf(`{"Code": "Success", "AccessKeyId": "id%d", "SecretAccessKey": "s", "Token": "token%[1]d", "Expiration": %q}`, n, expires.Format(time.RFC3339))
	})
	s := mockBucket(t, S3Options{Role: role}, func(_ http.ResponseWriter, r *http.Request) {
		if n := issued.Load(); !strings.Contains(r.Header.Get("Authorization"), fmt.Sprintf("Credential=id%d/", n)) || r.Header.Get("X-Amz-Security-Token") != fmt.Sprint("token", n) {
			t.Errorf("got %v, want credentials %d", r.Header, n)
		}
	})
	for range 4 {
		if err := s.Create(t.Context(), "a", []byte("a")); err != nil {
			t.Fatal(err)
		}
	}
	if issued.Load() != 2 {
		t.Errorf("the credentials were requested %d times, want 2", issued.Load())
	}
}

func TestRole_ReportsTheCause(t *testing.T) {
	noTunnel := mock(t, http.NotFound)
	noTunnel.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, fs.ErrNotExist }
	for want, role := range map[string]*Role{
		"invalid response":             mockRole(t, func() string { return "<html>" }),
		"AssumeRoleUnauthorizedAccess": mockRole(t, func() string { return `{"Code": "AssumeRoleUnauthorizedAccess"}` }),
		"status 307":                   mock(t, http.RedirectHandler("/other", http.StatusTemporaryRedirect).ServeHTTP),
		"file does not exist":          noTunnel,
		"instance profile": mock(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				http.NotFound(w, r)
			}
		}),
	} {
		s := mockBucket(t, S3Options{Role: role}, func(http.ResponseWriter, *http.Request) { t.Error("S3 got a request without credentials") })
		if _, err := s.Get(t.Context(), "a"); !strings.Contains(fmt.Sprint(err), want) || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestS3_DistinguishesCausesOfStatus403(t *testing.T) {
	for code, want := range map[string]string{
		"InvalidObjectState": "object a/b is in an archive storage class", "RequestTimeTooSkewed": "clock differs", "AccessDenied": "credentials are wrong",
	} {
		s := mockBucket(t, S3Options{AccessKeyID: "id", SecretAccessKey: "secret"}, func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<Error><Code>"+code+"</Code></Error>", http.StatusForbidden)
		})
		if _, err := s.Get(t.Context(), "a/b"); !strings.Contains(fmt.Sprint(err), want) || errors.Is(err, fs.ErrPermission) != (code == "AccessDenied") {
			t.Errorf("%s: got %v, want %q", code, err, want)
		}
	}
}
