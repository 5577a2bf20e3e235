package status

import "testing"

func TestSpark_Summary(t *testing.T) {
	for _, c := range []struct {
		is   Spark
		want string
	}{
		{Spark{Processors: 6, Used: 2}, "Spark spark://a:7077, 2 of 6 cores in use"},
		{Spark{Unregistered: []string{"b", "c"}}, "Spark spark://a:7077, workers not registered: b, c"},
		{Spark{Error: "127.0.0.1:8080 does not answer"}, "Spark spark://a:7077: 127.0.0.1:8080 does not answer"},
	} {
		c.is.URL = "spark://a:7077"
		if got := c.is.text(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
	s := Status{Spark: &Spark{Unregistered: []string{"b"}}}
	if unavailable := s.unavailable(); len(unavailable) != 1 || unavailable[0] != "Spark worker on b" {
		t.Errorf("missing are %q, want the worker", unavailable)
	}
}
