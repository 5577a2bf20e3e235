package rawrequest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const testLimit = 64

// replay returns a client whose connection discards requests and delivers the given bytes.
func replay(received ...[]byte) *Client {
	return NewClient(struct {
		io.Reader
		io.Writer
	}{bytes.NewReader(slices.Concat(received...)), io.Discard}, "weir", testLimit)
}

func sizePrefixed(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}

func TestExchange_SkipsResponseHeader(t *testing.T) {
	for _, c := range []struct {
		name     string
		header   []byte
		response kmsg.Response
	}{
		{"version without tagged fields", []byte{0, 0, 0, 1}, &kmsg.SASLHandshakeResponse{Version: 1, ErrorCode: 33}},
		{"flexible version", []byte{0, 0, 0, 1, 0}, &kmsg.DescribeQuorumResponse{Version: 1, ErrorCode: 31}},
		{"flexible version of ApiVersions", []byte{0, 0, 0, 1}, &kmsg.ApiVersionsResponse{Version: 3, ErrorCode: 42, FinalizedFeaturesEpoch: -1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := replay(sizePrefixed(c.response.AppendTo(c.header))).Exchange(c.response.RequestKind())
			if err != nil || !bytes.Equal(got.AppendTo(nil), c.response.AppendTo(nil)) {
				t.Errorf("got %+v, %v; want %+v", got, err, c.response)
			}
		})
	}
}

func TestExchange_RejectsMalformedResponse(t *testing.T) {
	for _, c := range []struct {
		name     string
		received []byte
		want     string
	}{
		{"too long", []byte{0, 0, 0, testLimit + 1}, "invalid response size 65: expected at most 64 bytes"},
		{"negative size", []byte{0xff, 0, 0, 0}, "expected at most 64 bytes"},
		{"too short", []byte{0, 0, 0, 1, 0}, "invalid response size 1: expected at least 5 bytes"},
		{"truncated", []byte{0, 0, 0, 9, 0, 0}, io.ErrUnexpectedEOF.Error()},
		{"response to another request", sizePrefixed([]byte{0, 0, 0, 7, 0}), "correlation id mismatch: got 7, expected 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := replay(c.received).Exchange(&kmsg.DescribeQuorumRequest{})
			if got != nil || err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %+v, %v; want the error %q", got, err, c.want)
			}
		})
	}
}

// Callers recognize an unsupported version by a closed connection, or by the error code of a response that is
// otherwise in an older format.
func TestExchange_ExposesRejectedVersion(t *testing.T) {
	if _, err := replay().Exchange(&kmsg.DescribeQuorumRequest{}); !errors.Is(err, io.EOF) {
		t.Errorf("closed connection: got %v, want %v", err, io.EOF)
	}
	got, err := replay(sizePrefixed([]byte{0, 0, 0, 1, 0, 0, 35})).Exchange(&kmsg.DescribeQuorumRequest{})
	if partial, ok := got.(*kmsg.DescribeQuorumResponse); err == nil || !ok || partial.ErrorCode != 35 {
		t.Errorf("incomplete body: got %+v, %v; want error code 35 and an error", got, err)
	}
}

func TestExchange_KeepsEarlierResponsesIntact(t *testing.T) {
	tokens := []string{"first", "other"}
	var frames [][]byte
	for i, token := range tokens {
		response := kmsg.SASLAuthenticateResponse{SASLAuthBytes: []byte(token)}
		frames = append(frames, sizePrefixed(response.AppendTo([]byte{0, 0, 0, byte(i + 1)})))
	}
	client := replay(frames...)
	var got [][]byte
	for range tokens {
		response, err := client.Exchange(&kmsg.SASLAuthenticateRequest{})
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, response.(*kmsg.SASLAuthenticateResponse).SASLAuthBytes)
	}
	if string(got[0]) != tokens[0] || string(got[1]) != tokens[1] {
		t.Errorf("got %q, want %q", got, tokens)
	}
}
