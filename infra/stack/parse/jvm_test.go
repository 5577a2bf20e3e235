package parse_test

import (
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestWarnings_SecretInJVMOptions(t *testing.T) {
	for options, want := range map[string]string{
		"-XX:+UseG1GC -Djava.net.preferIPv4Stack=true":  "",
		"-XX:+UseG1GC -Dhttp.proxyPassword=hunter2":     "-Dhttp.proxyPassword",
		"-Dregistry.url=https://app:hunter2@registry/a": "-Dregistry.url",
	} {
		config, err := parse.File(parsetest.Source("demo"), []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {mode: kraft, jvmOptions: "`+options+`"}
`))
		if err != nil {
			t.Fatal(err)
		}
		var got string
		for _, w := range catalog.Warnings(config) {
			if strings.Contains(w.String(), "jvmOptions") {
				got += w.String()
			}
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q, want a warning about %q without the value", options, got, want)
		}
	}
}
