package pki

import (
	"os"
	"testing"

	"weir/provision/kafka/security/certificate"
)

func TestStore_DeletesCAOnlyWithData(t *testing.T) {
	for _, deletes := range []bool{false, true} {
		s, ca := Store{Root: t.TempDir(), Cluster: "test"}, certificate.Pair{Certificate: "a certificate", Key: "its key"}
		if err := s.Save(ca); err != nil {
			t.Fatal(err)
		}
		if err := s.Release(ca, deletes); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(s.file()); (err == nil) == deletes {
			t.Errorf("data deleted: %t; the CA file: %v", deletes, err)
		}
	}
}
