package stackfile

import "testing"

func TestWithHostKeys_AddsKeyToMachineEntry(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: # three
      - {name: a, address: 10.0.0.1, hostKey: ssh-ed25519 AAAA}
      - {name: "bü", address: 10.0.0.2} # new
      - name: c
        address: 10.0.0.3
    kafka: {}
`
	const want = `config:
  weir:cluster:
    machines: # three
      - {name: a, address: 10.0.0.1, hostKey: ssh-ed25519 AAAA}
      - {name: "bü", hostKey: ssh-ed25519 BB/+=, address: 10.0.0.2} # new
      - name: c
        hostKey: ssh-ed25519 CCCC
        address: 10.0.0.3
    kafka: {}
`
	got, err := WithHostKeys([]byte(file), map[string]string{"bü": "ssh-ed25519 BB/+=", "c": "ssh-ed25519 CCCC"})
	if err != nil || string(got) != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
	if _, err := WithHostKeys([]byte(file), map[string]string{"d": "ssh-ed25519 DDDD"}); err == nil {
		t.Error("a machine that is not there got a key")
	}
}
