package properties

import (
	"strings"
	"testing"
)

func TestMasked_HidesEntireValue(t *testing.T) {
	const text = "listeners=PLAINTEXT://:9092\nssl.key.password=correct horse battery\n  sasl.jaas.config = x required password=\"y z\";\r\n" +
		"ssl.keystore.key=-----BEGIN \\\n  b3BlbnNz \\\n  aC1r\npassword.encoder.iterations=4096\nssl.truststore.password="
	got := Masked(text)
	for _, secret := range []string{"correct", "horse", "battery", "y z", "b3BlbnNz", "aC1r"} {
		if strings.Contains(got, secret) {
			t.Errorf("%q is shown:\n%s", secret, got)
		}
	}
	for _, kept := range []string{"listeners=PLAINTEXT://:9092\n", "ssl.key.password=[secret ", "]\r\n", "password.encoder.iterations=4096\n", "ssl.truststore.password="} {
		if !strings.Contains(got, kept) {
			t.Errorf("%q is gone:\n%s", kept, got)
		}
	}
	if Masked("a.password=x\n") == Masked("a.password=y\n") {
		t.Error("a change of a password cannot be seen")
	}
}

func TestMaskEmbedded_KeepsDestinations(t *testing.T) {
	for text, want := range map[string]string{
		`{"client_secret": "a\"b", "token_uri": "https://idp", "secretAccessKey":"c"}`: `{"client_secret": *, "token_uri": "https://idp", "secretAccessKey":*}`,
		`{'Authorization': 'Bearer a', 'password': 1234}`:                              `{'Authorization': *, 'password': *}`,
		"AccountName=shop;AccountKey=a+b/c==;EndpointSuffix=example":                   "AccountName=shop;AccountKey=*;EndpointSuffix=example",
		"SharedAccessKeyName=send;SharedAccessKey=a=":                                  "SharedAccessKeyName=send;SharedAccessKey=*",
		"https://blob.example/c?sig=a%2B&sp=r":                                         "https://blob.example/c?sig=*&sp=r",
		"jdbc:oracle:thin:scott/tiger@db:1521/orcl":                                    "jdbc:oracle:thin:scott/*@db:1521/orcl",
		`jdbc:oracle:thin:scott/"a@b"@//db/orcl`:                                       "jdbc:oracle:thin:scott/*@//db/orcl",
		"jdbc:oracle:thin:@//db:1521/orcl":                                             "jdbc:oracle:thin:@//db:1521/orcl",
		"jdbc:sqlserver://db;password={a;b}}c};encrypt=false":                          "jdbc:sqlserver://db;password=*;encrypt=false",
	} {
		if got := MaskEmbedded(text, "*"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
