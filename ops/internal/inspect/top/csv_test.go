package top

import (
	"strings"
	"testing"

	"weir/jobs/popularity/web"
)

func TestWriteCSV_NeutralizesPageIDs(t *testing.T) {
	for page, cell := range map[string]string{
		"/about":          `"/about"`,
		"=1+1":            `"'=1+1"`,
		"+1":              `"'+1"`,
		"-1":              `"'-1"`,
		"@SUM(A1)":        `"'@SUM(A1)"`,
		"/?;=1+1;":        `"/?;=1+1;"`,
		`/"a",b`:          `"/""a"",b"`,
		"/\u009b31m":      `"/\u009b31m"`,
		"/\u0080\u009f页面": `"/\u0080\u009f页面"`,
	} {
		var got strings.Builder
		ranked := web.Page{Page: page, Popularity: "-0.2", Clicks: "0.8", Stay: "", Likes: "=1"}
		if err := WriteCSV(&got, web.Top{Pages: []web.Page{ranked}}); err != nil {
			t.Fatal(err)
		}
		want := "rank,page,popularity,clicks,stay,likes\n1," + cell + `,-0.2,0.8,,"'=1"` + "\n"
		if got.String() != want {
			t.Errorf("page %q: got %q, want %q", page, &got, want)
		}
	}
}
