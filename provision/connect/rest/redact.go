package rest

import (
	"context"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"weir/provision/machine/properties"
	"weir/provision/remote"
)

const (
	// SecretsDir holds the connectors' secrets on every worker, in properties files.
	SecretsDir = "/etc/weir/connectors"
	// ClientFile holds the settings with which a client on a worker reaches the workers' own cluster.
	ClientFile = "/etc/weir/connect/client.properties"

	// Redacted replaces a secret.
	Redacted = "[secret]"

	// minGuessLength is the minimum length of a value that is only presumed to be a secret, and of a line of a secret.
	// Replacing a shorter one, such as the "id" of a setting named key, would garble the text.
	minGuessLength = 6
)

//go:embed secrets.sh
var secretsScript string

// embeddedSecret matches the password in a URL, and a secret in a query string or a list of options. Its groups are
// alternatives that hold the value.
var embeddedSecret = regexp.MustCompile(`(?i)://[^/@\s:]*:([^/@\s]+)@|(?:` + properties.SecretKeywords + `)=(?:"((?:[^"\\\n]|\\.)+)"|([^\s&;,"')]+))`)

// embeddedSpans returns the start and end of each secret that is embedded in text.
func embeddedSpans(text string) (spans [][2]int) {
	for _, match := range embeddedSecret.FindAllStringSubmatchIndex(text, -1) {
		for i := 2; i < len(match); i += 2 {
			if match[i] >= 0 && !strings.HasPrefix(text[match[i]:], "${") {
				spans = append(spans, [2]int{match[i], match[i+1]})
			}
		}
	}
	return spans
}

// secrets is a set of strings that must not be shown.
type secrets map[string]bool

// add adds a secret, its usual encodings, and the parts of it that a message may quote separately.
func (s secrets) add(value string) {
	if value = strings.TrimSpace(value); value == "" { // Connect trims the values of settings
		return
	}
	quoted, _ := json.Marshal(value) // a string always marshals
	for _, form := range []string{value, url.QueryEscape(value), url.PathEscape(value), string(quoted[1 : len(quoted)-1])} {
		s[form] = true
	}
	for line := range strings.Lines(value) {
		if line = strings.TrimSpace(line); len(line) >= minGuessLength {
			s[line] = true
		}
	}
	s.addEmbedded(value)
}

func (s secrets) addEmbedded(value string) {
	for _, span := range embeddedSpans(value) {
		if span[1]-span[0] >= minGuessLength {
			s[value[span[0]:span[1]]] = true
		}
	}
}

// addSensitive adds the values of those settings that appear to hold a secret.
func (s secrets) addSensitive(settings map[string]string) {
	for key, value := range settings {
		s.addEmbedded(value)
		if len(value) >= minGuessLength && !strings.HasPrefix(value, "${") && properties.Sensitive(key, "") {
			s.add(value)
		}
	}
}

// redact replaces the secrets in text. It marks all occurrences first, because secrets can overlap.
func (s secrets) redact(text string) string {
	spans := embeddedSpans(text)
	for value := range s {
		for from := 0; ; from++ {
			i := strings.Index(text[from:], value)
			if i < 0 {
				break
			}
			from += i
			spans = append(spans, [2]int{from, from + len(value)})
		}
	}
	slices.SortFunc(spans, func(a, b [2]int) int { return a[0] - b[0] })
	var out strings.Builder
	done := 0
	for _, span := range spans {
		if span[0] >= done {
			out.WriteString(text[done:span[0]] + Redacted)
		}
		done = max(done, span[1])
	}
	return out.String() + text[done:]
}

// remember adds secrets that are sent to a worker without being in its files.
func (c *Client) remember(values []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, value := range values {
		c.sent.add(value)
	}
}

// redactor returns a function that removes all secrets from a worker's text. It finds them in the worker's files, in
// the client's validation requests and in configs. If the files cannot be read, the function withholds the whole text.
func (c *Client) redactor(ctx context.Context, w Worker, configs ...map[string]string) func(string) string {
	found, err := readSecrets(ctx, w)
	if err != nil {
		return func(string) string {
			return fmt.Sprintf("the cause is withheld, because the secrets on %s could not be read to redact it: %v", w.Machine, err)
		}
	}
	for _, config := range configs {
		found.addSensitive(config)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(found, c.sent)
	return found.redact
}

func readSecrets(ctx context.Context, w Worker) (secrets, error) {
	text := fmt.Sprintf("client=%s dir=%s\n%s", remote.Quote(ClientFile), remote.Quote(SecretsDir), secretsScript)
	res, err := w.On.Run(ctx, remote.Script{Step: "read the connectors' secrets", Text: text, Root: true, Limit: maxResponseBytes})
	if err != nil {
		return nil, err
	}
	found := secrets{}
	for line := range strings.Lines(string(res.Stdout)) {
		file, encoded, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !strings.HasSuffix(file, ".properties") { // the name has a space, and is not weir's
			continue
		}
		content, decodeErr := base64.StdEncoding.DecodeString(encoded)
		settings, parseErr := properties.ParseUTF8(string(content))
		switch {
		case errors.Join(decodeErr, parseErr) != nil:
			return nil, fmt.Errorf("cannot parse %s", remote.Plain(file)) // the cause could quote a secret
		case file == ClientFile:
			found.addSensitive(settings)
		default:
			for _, value := range settings {
				found.add(value)
			}
		}
	}
	return found, nil
}

// redactTraces removes the secrets from the stack traces of failed connectors and tasks.
func (c *Client) redactTraces(ctx context.Context, w Worker, all []Connector) {
	var traces []*string
	var configs []map[string]string
	for i := range all {
		configs, traces = append(configs, all[i].Config), append(traces, &all[i].Trace)
		for j := range all[i].Tasks {
			traces = append(traces, &all[i].Tasks[j].Trace)
		}
	}
	if traces = slices.DeleteFunc(traces, func(trace *string) bool { return *trace == "" }); len(traces) == 0 {
		return
	}
	redact := c.redactor(ctx, w, configs...)
	for _, trace := range traces {
		*trace = redact(*trace)
	}
}
