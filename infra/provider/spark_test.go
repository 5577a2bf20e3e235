package provider

import (
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

func TestSpark_SecretIsStableAndMasked(t *testing.T) {
	inputs := object{
		"cluster": text("forum"), "master": text("m1"), "workers": list(text("m1")),
		"nodes": list(property.New(server("m1", 0, "10.0.0.1").AsMap().Delete("id"))),
	}
	first := mustCheck(t, "Spark", inputs, property.Map{})
	secret := first.Get(secretKey)
	if !secret.Secret() || len(secret.AsString()) < 40 {
		t.Fatalf("got the secret %v; want a long one that is marked", secret)
	}
	inputs["memory"] = text("2g")
	if again := mustCheck(t, "Spark", inputs, first); !again.Get(secretKey).Equals(secret) {
		t.Error("another secret was made: nothing that runs would be reached with it")
	}
	shown := at(property.New(first), "machines", "m1", "files", "/etc/weir/spark/spark-defaults.conf", "content").AsString()
	if !strings.Contains(shown, "spark.authenticate.secret=[secret ") || strings.Contains(shown, secret.AsString()) {
		t.Errorf("the file is shown as\n%s", shown)
	}
}
