// Package state reads a stack's saved Pulumi state: its resources, the data that a removal would leave behind,
// machines with deferred changes, and the pending operations of a killed run.
package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/remote"
)

// State holds the parts of a file backend checkpoint that ops reads.
type State struct {
	Manifest struct {
		Time string `json:"time"` // time of the last change
	} `json:"manifest"`
	Secrets struct {
		Type  string `json:"type"`
		State struct {
			Salt string `json:"salt"`
			// URL and EncryptedKey belong to a cloud KMS.
			URL          string `json:"url"`
			EncryptedKey string `json:"encryptedkey"`
		} `json:"state"`
	} `json:"secrets_providers"`
	Pending   []json.RawMessage `json:"pending_operations"`
	Resources []Resource        `json:"resources"`
}

// Resource is a resource as it was last applied.
type Resource struct {
	Type       string                     `json:"type"`
	URN        string                     `json:"urn"`
	Parent     string                     `json:"parent"`   // the URN of the parent
	Created    string                     `json:"created"`  // the time of creation
	External   bool                       `json:"external"` // the program only reads it
	Delete     bool                       `json:"delete"`   // it awaits its deletion
	Inputs     json.RawMessage            `json:"inputs"`
	Outputs    map[string]json.RawMessage `json:"outputs"`
	StackTrace []struct {
		SourcePosition string `json:"sourcePosition"`
	} `json:"stackTrace"`
}

// lastRead holds the last result of Read. A command reads the state up to twenty times, and parsing one with thousands of
// topics takes a tenth of a second. The key is the file's content, so the result cannot be stale.
var lastRead struct {
	sync.Mutex
	text  []byte
	state State
}

// Read reads a state file. Results share their slices and maps, so callers must not modify them.
func Read(file string) (State, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return State{}, err
	}
	lastRead.Lock()
	defer lastRead.Unlock()
	if len(text) > 0 && bytes.Equal(text, lastRead.text) {
		return lastRead.state, nil
	}
	parsed, err := Parse(text)
	if err == nil {
		lastRead.text, lastRead.state = text, parsed
	}
	return parsed, err
}

// Parse parses the contents of a state file.
func Parse(text []byte) (State, error) {
	var saved struct {
		Checkpoint struct {
			Latest State `json:"latest"`
		} `json:"checkpoint"`
	}
	err := json.Unmarshal(text, &saved)
	return saved.Checkpoint.Latest, err
}

// Changed returns the time of the last change to the state, or the zero time if it is unknown.
func (s State) Changed() time.Time {
	at, _ := time.Parse(time.RFC3339Nano, s.Manifest.Time)
	return at
}

// Empty reports whether the state has no resources, outputs or pending operations. A run that fails early
// leaves only the stack resource itself.
func (s State) Empty() bool {
	for _, r := range s.Resources {
		if len(r.Outputs) > 0 || !strings.HasPrefix(r.Type, "pulumi:") {
			return false
		}
	}
	return len(s.Pending) == 0
}

// Output returns the named stack output, or nil.
func (s State) Output(name string) json.RawMessage {
	for _, r := range s.Resources {
		if r.Type == StackType {
			return r.Outputs[name]
		}
	}
	return nil
}

// Machines returns the machines that have a resource of the given kind, such as "Host".
func (s State) Machines(kind string) map[string]bool {
	machines := map[string]bool{}
	for _, r := range s.Resources {
		if r.Kind() != kind {
			continue
		}
		if in, _ := r.inputs(); in.Machine != "" {
			machines[in.Machine] = true
		}
	}
	return machines
}

// Connections returns the SSH settings of the machines that have a Host resource, without the secrets.
func (s State) Connections() map[string]remote.Host {
	all := map[string]remote.Host{}
	for _, r := range s.Resources {
		if r.Kind() == "Host" {
			var in struct {
				Machine    string
				Connection remote.Host
			}
			_ = json.Unmarshal(r.Inputs, &in) // skips the encrypted values
			all[in.Machine] = in.Connection
		}
	}
	return all
}

// StackType is the type of the root resource, which holds the stack's outputs.
const StackType = "pulumi:pulumi:Stack"

// Kind returns the last component of the resource's type, such as "Kafka".
func (r Resource) Kind() string { return afterColon(r.Type) }

// Name returns the resource's name.
func (r Resource) Name() string { return afterColon(r.URN) }

func (r Resource) String() string { return r.Kind() + " " + r.Name() }

func afterColon(text string) string { return text[strings.LastIndexByte(text, ':')+1:] }

// Waiting is a machine that missed changes which were applied to the other machines.
type Waiting struct {
	Machine string `json:"machine"`
	// Resources lists the resources that still have to be updated on the machine, such as "Kafka kafka".
	Resources []string `json:"resources"`
	Why       string   `json:"why"`
}

func (w Waiting) String() string {
	return fmt.Sprintf("changes to %[2]s on %[1]s are deferred until a later `ops up` or `ops repair`: %[3]s", w.Machine, strings.Join(w.Resources, ", "), w.Why)
}

// Waiting returns the machines with deferred changes, sorted by name.
func (s State) Waiting() (all []Waiting) {
	found := map[string]Waiting{}
	for _, r := range s.Resources {
		var waiting map[string]string
		_ = json.Unmarshal(r.Outputs["waiting"], &waiting) // absent from most resources
		for machine, why := range waiting {
			w := found[machine]
			// If there are several reasons, pick one deterministically.
			found[machine] = Waiting{machine, append(w.Resources, r.String()), max(w.Why, why)}
		}
	}
	for _, machine := range slices.Sorted(maps.Keys(found)) {
		slices.Sort(found[machine].Resources)
		all = append(all, found[machine])
	}
	return all
}

// Lost is a machine that was removed from the cluster while it was down. Its cluster services start again when
// it boots.
type Lost struct {
	Machine  string   `json:"machine"`
	Services []string `json:"services"`
	// Connection holds the machine's SSH settings, without the secrets.
	Connection remote.Host `json:"connection"`
}

// Lost returns the lost machines and their leftover services, sorted by name.
func (s State) Lost() (all []Lost) {
	found := map[string]Lost{}
	for _, r := range s.Resources {
		var lost []Lost
		_ = json.Unmarshal(r.Outputs["lost"], &lost) // absent from most resources
		for _, m := range lost {
			m.Services = append(found[m.Machine].Services, m.Services...)
			found[m.Machine] = m
		}
	}
	for _, machine := range slices.Sorted(maps.Keys(found)) {
		all = append(all, found[machine])
	}
	return all
}
