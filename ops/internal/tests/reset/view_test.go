package reset

import (
	"bytes"
	"encoding/gob"
	"slices"
	"testing"
)

func declared() view {
	v := newView()
	v.Topics["orders"] = &topic{Partitions: []partition{{Replicas: []int32{0}, InSync: 1}}, Config: map[string]string{}}
	v.Loggers = map[string]string{"root": "INFO", "kafka.request": "WARN"}
	v.Fixed["the voters"] = "[0]"
	v.ACLs[acl{Principal: "User:shop"}] = true
	return v
}

func TestChanges(t *testing.T) {
	moved := &topic{Partitions: []partition{{Epoch: 1}}}
	for name, c := range map[string]struct {
		change  func(view)
		want    string
		lasting bool
	}{
		"nothing":                {change: func(view) {}},
		"a class is loaded":      {change: func(v view) { v.Loggers["kafka.request.Log"], v.Loggers["a.B"] = "WARN", "INFO" }},
		"a record":               {func(v view) { v.Topics["orders"].Partitions[0].End = 1 }, `topic "orders"`, false},
		"a topic's setting":      {func(v view) { v.Topics["orders"].Config["a"] = "" }, `topic "orders"`, false},
		"a deleted topic":        {func(v view) { delete(v.Topics, "orders") }, `topic "orders"`, false},
		"a setting that's empty": {func(v view) { v.Settings[setting{Name: "a"}] = "" }, `setting "a"`, false},
		"a deleted ACL":          {func(v view) { clear(v.ACLs) }, `the ACLs of "User:shop"`, false},
		"a level":                {func(v view) { v.Loggers["kafka.request.Log"] = "INFO" }, "the log levels", true},
		"a voter":                {func(v view) { v.Fixed["the voters"] = "[0 1]" }, "the voters", true},
		"a coordinator has moved": {
			func(v view) { v.Topics["__consumer_offsets"] = moved }, "the leaders of __consumer_offsets", true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			want, got := stored(t, declared()), declared()
			c.change(got)
			if all := want.changes(got); len(all)+len(c.want) > 0 && !slices.Contains(all, c.want) {
				t.Errorf("got %q, want %q", all, c.want)
			}
			if lasting := want.lastingChanges(got); (len(lasting) > 0) != c.lasting {
				t.Errorf("got the lasting changes %q, want any: %t", lasting, c.lasting)
			}
		})
	}
}

// stored returns a view as a later run reads it.
func stored(t *testing.T, v view) (read view) {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(v); err != nil {
		t.Fatal(err)
	}
	if err := gob.NewDecoder(&encoded).Decode(&read); err != nil {
		t.Fatal(err)
	}
	return read
}

func TestUnsupported(t *testing.T) {
	for version, want := range map[string]bool{"0.8.2.1": true, "3.9.2": false, "4.0.2": true, "4.1.2": false} {
		if got := Unsupported(version); (got != "") != want {
			t.Errorf("%s: got the reason %q, want one: %t", version, got, want)
		}
	}
}
