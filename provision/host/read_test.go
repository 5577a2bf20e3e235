package host

import "testing"

func TestRead_RoundTrip(t *testing.T) {
	for _, want := range []OS{
		{},
		{OpenFiles: "200000", MaxMapCount: "300000", Swappiness: "0", TransparentHugePages: "never"},
		{OpenFiles: Keep, MaxMapCount: Keep, Swappiness: Keep, TransparentHugePages: Keep},
		{OpenFiles: Keep, Swappiness: "7"},
	} {
		texts := map[string]string{}
		for _, f := range State(Spec{Cluster: "prod", Machine: "a", OS: want}).AllFiles() {
			texts[f.Path] = f.Content
		}
		if got := Read(texts); got != want.WithDefaults() {
			t.Errorf("got %+v, want %+v", got, want.WithDefaults())
		}
	}
}
