package spark

import "testing"

func TestStatus_Summary(t *testing.T) {
	for _, c := range []struct {
		is   Status
		want string
	}{
		{Status{Processors: 6, Used: 2}, "Spark spark://a:7077, 2 of 6 cores in use"},
		{Status{Unregistered: []string{"b", "c"}}, "Spark spark://a:7077, workers not registered: b, c"},
		{Status{Error: "127.0.0.1:8080 does not answer"}, "Spark spark://a:7077: 127.0.0.1:8080 does not answer"},
	} {
		c.is.URL = "spark://a:7077"
		if got := c.is.String(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
