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
