package exporter

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// serveBody starts a server with one fixed response and returns its address.
func serveBody(t *testing.T, path, body string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != path {
			t.Errorf("asked for %s, want %s", r.URL.Path, path)
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestQueryNameNode(t *testing.T) {
	at := serveBody(t, "/jmx", `{"beans": [
		{"name": "Hadoop:service=NameNode,name=FSNamesystem", "MissingBlocks": 2, "UnderReplicatedBlocks": 7, "CapacityTotal": 100, "CapacityRemaining": 40},
		{"name": "Hadoop:service=NameNode,name=NameNodeInfo", "LiveNodes": "{\"a:9866\": {}, \"b:9866\": {}}"}]}`)
	if got := queryNameNode(at); got == nil || *got != (FileSystem{Nodes: 2, Missing: 2, Few: 7, Size: 100, Free: 40}) {
		t.Errorf("got %+v", got)
	}
	if got := queryNameNode(serveBody(t, "/jmx", `{"beans": []}`)); got != nil {
		t.Errorf("a NameNode that is starting tells %+v", got)
	}
}

func TestQuerySparkMaster(t *testing.T) {
	at := serveBody(t, "/json/", `{"workers": [{"state": "ALIVE", "cores": 4, "coresused": 3}, {"state": "DEAD", "cores": 4, "coresused": 0}]}`)
	if got := querySparkMaster(at); got == nil || *got != (Spark{Workers: 1, Cores: 4, Used: 3}) {
		t.Errorf("got %+v", got)
	}
}

func TestCertificateExpiry_ReadsUntrustedCertificate(t *testing.T) {
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	if got := serverCertificate(s.Listener.Addr().String()); !got.Equal(s.Certificate()) {
		t.Errorf("got %v, want the server's certificate", got)
	}
	if got := serverCertificate("127.0.0.1:1"); got != nil {
		t.Errorf("no server has a certificate until %s", got.NotAfter)
	}
}
