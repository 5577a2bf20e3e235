package jaas

import (
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

var testProperties = map[string]string{"phrase": "filled-example", "empty": "", "nested": "${phrase}"}

// serverCases are files with the PLAIN options that they amount to on the listener INSIDE.
var serverCases = []struct{ name, file, want string }{
	{
		"users of several modules",
		`KafkaServer { ` + plainModule + ` required username="admin" password=one user_admin=one; ` + plainModule + ` required user_admin=two user_late=two; };`,
		`username="admin" password="one" user_admin="one" user_late="two"`,
	},
	{
		"last duplicate within a module",
		`KafkaServer { ` + plainModule + ` required user_admin=one user_admin=two; };`,
		`user_admin="two"`,
	},
	{
		"system properties are expanded once",
		`KafkaServer { ` + plainModule + ` required user_filled="${phrase}" user_late="${nested}"; };`,
		`user_filled="filled-example" user_late="${phrase}"`,
	},
	{
		"escapes and quoted names",
		`KafkaServer { ` + plainModule + ` required user_admin="a \"b\\c;d" "user_a@b"="gr\374n€\n"; };`,
		`"user_a@b"="grün€\n" user_admin="a \"b\\c;d"`,
	},
	{
		"listener section replaces the global one",
		`KafkaServer { ` + plainModule + ` required user_admin=one; }; inside.KafkaServer { ` + plainModule + ` required user_late=two; };`,
		`user_late="two"`,
	},
	{
		"empty and upper-case listener sections are ignored",
		`KafkaServer { ` + plainModule + ` required user_admin=one; }; inside.KafkaServer { }; INSIDE.KafkaServer { ` + plainModule + ` required user_late=two; };`,
		`user_admin="one"`,
	},
	{
		"own credentials come from modules of any mechanism, in hash order",
		`KafkaServer { ` + scramModule + ` required username=admin password=one user_late=one; ` + plainModule + ` required username=late password=two user_admin=one; };`,
		`username="late" password="one" user_admin="one"`,
	},
	{
		"a sufficient module hides later credentials but not later users",
		`KafkaServer { ` + plainModule + ` sufficient user_admin=one; ` + plainModule + ` required username=late password=two user_late=two; };`,
		`user_admin="one" user_late="two"`,
	},
	{
		"Latin-1 comment and unused section",
		"// gr\xfcn\nKafkaServer { " + plainModule + ` required user_admin=one; }; Client { other.Module required keyTab="${user.home}/k"; };`,
		`user_admin="one"`,
	},
}

func TestServerModule(t *testing.T) {
	for _, c := range serverCases {
		t.Run(c.name, func(t *testing.T) {
			file, err := ParseFile(c.file)
			if err != nil {
				t.Fatal(err)
			}
			m, err := file.ServerModule("INSIDE", "PLAIN", testProperties)
			if want := plainModule + " required " + c.want + ";"; err != nil || m.String() != want {
				t.Errorf("got %s, %v\nwant %s", m, err, want)
			}
		})
	}
}

func TestServerModule_Errors(t *testing.T) {
	for _, c := range []struct{ mechanism, section, want string }{
		{"PLAIN", plainModule + ` required user_a="hunter2${user.name}";`, `option "user_a" refers to the system property "user.name"`},
		{"PLAIN", plainModule + ` required user_a="${accented}";`, "depends on the JVM's locale"},
		{"PLAIN", plainModule + " required user_a=\"hunter2\xfc\";", `option "user_a" is not valid UTF-8`},
		{"PLAIN", plainModule + ` required; com.example.PlainLoginModule required;`, `"com.example.PlainLoginModule" is not part of Apache Kafka`},
		{"PLAIN", scramModule + ` required;`, "no login module is loaded for PLAIN"},
		{"PLAIN", scramModule + ` sufficient; ` + plainModule + ` required;`, "no login module is loaded for PLAIN"},
		{"OAUTHBEARER", oauthModule + ` required; ` + plainModule + ` required;`, "requires exactly one"},
		{"PLAIN", plainModule + " required\nuser_a='hunter2';", "line 2: expected an option value in double quotes"},
		{"PLAIN", plainModule + " hunter2;", "line 1: expected required"},
	} {
		file, err := ParseFile("KafkaServer { " + c.section + " };")
		if err == nil {
			_, err = file.ServerModule("INSIDE", c.mechanism, map[string]string{"accented": "hunter2é"})
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q and no password", c.section, err, c.want)
		}
	}
}

// FuzzParseFile checks that every module survives the conversion to sasl.jaas.config.
func FuzzParseFile(f *testing.F) {
	for _, c := range serverCases {
		f.Add(c.file)
	}
	for _, broken := range []string{"a", "a {", "a { b required c=", "/* a", `a { b required c="\`, "a { b required c=\"d\n; };", `a { "*" optional ""="${{"; };`} {
		f.Add(broken)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = ParseSetting(text)
		file, _ := ParseFile(text)
		_, _ = file.ServerModule("INSIDE", "PLAIN", testProperties)
		for _, modules := range file {
			for _, m := range modules {
				if !utf8.ValidString(m.String()) {
					continue // ServerModule refuses it
				}
				if got, err := ParseSetting(m.String()); err != nil || !reflect.DeepEqual(got, m) {
					t.Errorf("%q is read back as %q, %v", m, got, err)
				}
			}
		}
	})
}
