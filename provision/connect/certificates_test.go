package connect

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"weir/provision/remote/remotetest"
)

func TestInstalledCertificates_SurviveLostState(t *testing.T) {
	s := validSpec(t)
	ca, issued, err := Certify(s, nil, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	s.CA, s.CAKey, s.Certificates = ca.Certificate, ca.Key, issued
	installed := remotetest.New("m1")
	for _, f := range stateOf(t, s).Files {
		installed.On(remotetest.Contains(f.Path), remotetest.Stdout(f.Content))
		if f.Path == caFile && (f.Mode != 0o600 || f.Owner != "root" || !f.Secret) {
			t.Errorf("the CA's key is readable by %s with mode %o", f.Owner, f.Mode)
		}
	}
	lost := remotetest.New("m0").On(remotetest.Any(), remotetest.Unreachable(errors.New("no route to host")))
	damaged := remotetest.New("m2").On(remotetest.Any(), remotetest.Stdout(ca.Key+issued["m1"].Certificate))
	workers := workersOn(Change{}, lost, damaged, installed).Client.Workers()

	foundCA, found := InstalledCertificates(t.Context(), s, workers)
	again, reissued, err := Certify(s, foundCA, found, time.Now())
	if err != nil || again != ca || !reflect.DeepEqual(reissued, issued) {
		t.Errorf("the CA or a certificate was replaced: %v", err)
	}
	s.Cluster = "other"
	if foundCA, _ := InstalledCertificates(t.Context(), s, workers); foundCA != nil {
		t.Error("got the CA of another cluster")
	}
}
