package rest_test

import (
	"strings"
	"testing"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/connect/rest/resttest"
)

// failure returns the trace that a client reports for a task that failed with the given one.
func failure(t *testing.T, w *resttest.Worker, config map[string]string, trace string) rest.Connector {
	t.Helper()
	w.Connectors["copy"] = resttest.Connector{Config: config, State: rest.Failed, Trace: trace}
	v := rest.NewClient([]rest.Worker{w.On("a")}).View(t.Context())
	if v.Err != nil {
		t.Fatal(v.Err)
	}
	return v.Connectors[0]
}

func TestView_RedactsFailures(t *testing.T) {
	w := resttest.NewWorker(t)
	w.Files[rest.SecretsDir+"/other.0123.properties"] = connector.Properties(map[string]string{
		"a": `p@ss "wörd"`, "b": "abcd", "c": "cdef", "d": "first line\nsecond line\n", "url": "jdbc:x://h/db?password=in-a-url&ssl=true",
	})
	w.Files[rest.ClientFile] = connector.Properties(map[string]string{"ssl.keystore.key": "client key", "bootstrap.servers": "broker:9092"})
	config := map[string]string{"connection.password": "typed-in", "transforms.t.key": "id", "api.token": "${file:/f:k}"}
	for _, c := range [][2]string{
		{`rejected p@ss "wörd".`, "rejected [secret]."},
		{`{"a":"p@ss \"wörd\""}`, `{"a":"[secret]"}`},
		{"GET /?a=p%40ss+%22w%C3%B6rd%22", "GET /?a=[secret]"},
		{"overlapping abcdef", "overlapping [secret]"},
		{"bad PEM: second line", "bad PEM: [secret]"},
		{"wrong: in-a-url", "wrong: [secret]"},
		{"client key at broker:9092", "[secret] at broker:9092"},
		{"typed-in is invalid: ${file:/f:k}", "[secret] is invalid: ${file:/f:k}"},
		{"no driver for x://user:unknown@h/db?password=unknown&ssl=true", "no driver for x://user:[secret]@h/db?password=[secret]&ssl=true"},
		{strings.Repeat("x", 398) + "abcd", strings.Repeat("x", 398) + "[secret]"},
	} {
		if got := failure(t, w, config, c[0]).Tasks[0].Trace; got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestView_WithholdsFailureIfSecretsAreUnreadable(t *testing.T) {
	w := resttest.NewWorker(t)
	w.Files[rest.SecretsDir+"/copy.0123.properties"] = `a=hush\uXYZ`
	if c := failure(t, w, nil, "ClassNotFoundException: hush"); strings.Contains(c.Tasks[0].Trace, "hush") || !strings.Contains(c.Failure(), "withheld") || !c.ClassMissing() {
		t.Errorf("got %+v", c)
	}
}

func TestClient_RedactsRejections(t *testing.T) {
	w := resttest.NewWorker(t)
	w.Files[rest.SecretsDir+"/copy.0123.properties"] = "a=hush\nb=any class\n"
	client := rest.NewClient([]rest.Worker{w.On("a")})
	if err := client.Restart(t.Context(), "hush", false); !rest.IsNotFound(err) || !strings.Contains(err.Error(), "Connector [secret] not found") {
		t.Errorf("got %v", err)
	}
	if _, err := client.Validate(t.Context(), map[string]string{rest.ClassKey: "a.Missing"}, nil); err != rest.ErrUnknownClass {
		t.Errorf("with a secret that is part of the message: got %v", err)
	}
	w.Invalid = func(map[string]string) (string, string) { return "k", "neither hush nor hush-new" }
	if problems, err := client.Validate(t.Context(), map[string]string{rest.ClassKey: "a.B"}, []string{"hush-new"}); err != nil || problems[0].Message != "neither [secret] nor [secret]" {
		t.Errorf("got %v, %v", problems, err)
	}
}
