package connector

import "testing"

func TestExposures_Settings(t *testing.T) {
	for _, c := range []struct {
		key, value string
		refused    bool
	}{
		{"database.password", "s3cret", true},
		{"aws.secret.access.key", "s3cret", true},
		{"connection.url", "jdbc:postgresql://db/shop?password=s3cret", true},
		{"http.url", "https://shop:s3cret@example.com/${topic}", true},
		{"source.cluster.sasl.jaas.config", `PlainLoginModule required password="s3cret";`, true},
		{"source.cluster.sasl.jaas.config", `Krb5LoginModule required keyTab="/etc/shop.keytab";`, false},
		{"database.password", "${vault:shop:password}", false},
		{"database.password", "", false},
		{"include.key", "true", false},
		{"connection.url", "jdbc:postgresql://db/shop", false},
	} {
		config := map[string]string{c.key: c.value}
		set := Set{Connectors: []Connector{{Config: config}}, Mirrors: []Mirror{{Config: config}}}
		want := 0
		if c.refused {
			want = 2
		}
		if got := set.Exposures(); len(got) != want {
			t.Errorf("%s=%s: got %v, want %d problems", c.key, c.value, got, want)
		}
	}
}

func TestExposures_Login(t *testing.T) {
	for name, c := range map[string]struct {
		from     Source
		refused  bool
		protocol string
	}{
		"no login":     {Source{}, false, "PLAINTEXT"},
		"omitted":      {Source{User: "u"}, true, "SASL_PLAINTEXT"},
		"tls: false":   {Source{User: "u", TLS: new(false)}, false, "SASL_PLAINTEXT"},
		"tls: true":    {Source{User: "u", TLS: new(true)}, false, "SASL_SSL"},
		"only your CA": {Source{User: "u", CACertificate: "PEM"}, false, "SASL_SSL"},
	} {
		problems := Set{Mirrors: []Mirror{{From: c.from}}}.Exposures()
		protocol := c.from.plain()[sourcePrefix+"security.protocol"]
		if (len(problems) > 0) != c.refused || protocol != c.protocol {
			t.Errorf("%s: got %s and %v, want %s and refused=%t", name, protocol, problems, c.protocol, c.refused)
		}
	}
}
