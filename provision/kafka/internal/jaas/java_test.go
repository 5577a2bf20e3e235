package jaas

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/release"
)

// query is a request to testdata/Oracle.java with the response that this package predicts.
type query struct {
	kind string
	args []string
	want string
}

// askJava returns Java's response to each query.
func askJava(t *testing.T, queries []query) []string {
	t.Helper()
	lock, err := release.Named("kafka", "4.4.0")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	home, err := (&release.Store{Dir: cache, Sources: release.DefaultSources()}).Link(t.Context(), lock)
	if err != nil {
		t.Fatal(err)
	}
	jars, _ := filepath.Glob(home + "/libs/kafka-clients-*.jar")
	logging, _ := filepath.Glob(home + "/libs/slf4j-api-*.jar")
	args := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", strings.Join(append(jars, logging...), ":")}
	for name, value := range testProperties {
		args = append(args, "-D"+name+"="+value)
	}
	var input, stderr strings.Builder
	for _, q := range queries {
		input.WriteString(q.kind)
		for _, arg := range q.args {
			input.WriteString(" " + hex.EncodeToString([]byte(arg)))
		}
		input.WriteString("\n")
	}
	java := exec.CommandContext(t.Context(), "java", append(args, "testdata/Oracle.java", filepath.Join(t.TempDir(), "jaas.conf"))...)
	java.Stdin, java.Stderr, java.Env = strings.NewReader(input.String()), &stderr, append(os.Environ(), "LC_ALL=C")
	out, err := java.Output()
	responses := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if err != nil || len(responses) != len(queries) {
		t.Fatalf("java: %v, %d responses to %d queries\n%s", err, len(responses), len(queries), &stderr)
	}
	return responses
}

func describe(modules ...Module) (text string) {
	for _, m := range modules {
		var options []string
		for name, value := range m.Options {
			options = append(options, fmt.Sprintf("%x=%x", name, value))
		}
		slices.Sort(options)
		text += fmt.Sprintf("%x %s %s;", m.Class, m.Flag, strings.Join(options, ","))
	}
	return text
}

func fileQuery(text string) query {
	failed := query{"file", []string{text}, "error"}
	file, err := ParseFile(text)
	if err != nil {
		return failed
	}
	q := query{kind: "file", args: []string{text}}
	for name, modules := range file {
		for i := range modules {
			if modules[i], err = modules[i].expand(testProperties); err != nil {
				return failed
			}
		}
		if name != "" { // Java cannot look up a section whose name is not a string
			q.args, q.want = append(q.args, name), q.want+describe(modules...)+"|"
		}
	}
	return q
}

func settingQuery(text string) query {
	m, err := ParseSetting(text)
	if err != nil {
		return query{"setting", []string{text}, "error"}
	}
	return query{"setting", []string{text}, describe(m)}
}

// mutate inserts or replaces up to three fragments that are significant to the tokenizer.
func mutate(random *rand.Rand, text string) string {
	fragments := []string{
		"", " ", "\n", "\r", "\r\n", "\t", "\x00", "\x7f", `"`, "'", `\`, `\n`, `\7`, `\47`, `\377`, `\477`, `\u0041`, "/", "//", "/*", "*/", "*", "#",
		";", "=", "{", "}", ",", "@", "$", "${", "${{", "}}", "${/}", "${phrase}", "${empty}", "${unset}", "-", ".", "_", "1", "1.2.", "é", "€", "😀", "\u0085", "\u00a0", "\ufeff",
	}
	runes := []rune(text)
	for range 1 + random.IntN(3) {
		at := random.IntN(len(runes))
		runes = slices.Replace(runes, at, at+random.IntN(2), []rune(fragments[random.IntN(len(fragments))])...)
	}
	return string(runes)
}

func TestMatchesJava_WithJVM(t *testing.T) {
	const mutations = 1500
	const module = `a.B required u="x \"y\\ z" /* c */ v=w-1 "k l"="${phrase}, ${{b}} c" ;`
	random := rand.New(rand.NewPCG(1, 2))
	var queries []query
	for range mutations {
		setting := mutate(random, module)
		queries = append(queries, settingQuery(setting), fileQuery(mutate(random, "S { // d\n"+module+"\n C optional;\n};\nT { };\n")))
		if m, err := ParseSetting(setting); err == nil {
			queries = append(queries, query{"setting", []string{m.String()}, describe(m)})
		}
	}
	var files []string
	for _, c := range serverCases {
		files = append(files, c.file)
	}
	for n := range 30 { // sections with up to 15 competing credentials
		section := plainModule + " required;"
		for range 1 + n/2 {
			section += fmt.Sprintf(` %s required username="u%d" password="p%d";`, scramModule, random.Int(), random.IntN(20))
		}
		files = append(files, "KafkaServer { "+section+" };")
	}
	for _, text := range files {
		file, err := ParseFile(text)
		if err != nil {
			t.Fatal(err)
		}
		m, err := file.ServerModule("INSIDE", "PLAIN", testProperties)
		if err != nil {
			t.Fatal(err)
		}
		want, attempts := m.Options["username"]+"/"+m.Options["password"], []string{}
		for _, user := range []string{"admin", "late", "filled", "a@b", "nobody"} {
			for _, password := range []string{"one", "two", "grün€\n", "filled-example", "${phrase}", `a "b\c;d`} {
				attempts = append(attempts, user, password)
				want += fmt.Sprint(" ", m.Options["user_"+user] == password)
			}
		}
		// Kafka must behave the same with the file and with the setting that replaces it.
		for _, setting := range []string{"", m.String()} {
			queries = append(queries, query{"server", append([]string{text, setting, "INSIDE"}, attempts...), want})
		}
	}
	accepted := 0
	for i, got := range askJava(t, queries) {
		if q := queries[i]; got != q.want {
			t.Errorf("%s %q:\nJava: %s\nGo:   %s", q.kind, q.args, got, q.want)
		}
		if got != "error" {
			accepted++
		}
	}
	t.Logf("Java accepted %d of %d inputs", accepted, len(queries))
	if accepted < mutations/2 {
		t.Error("too few valid inputs for a meaningful comparison")
	}
}
