package web

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Origins lists the sites that may show the ranking. The zero value allows none.
type Origins []string

// ParseOrigins parses a space-separated list of origins, such as https://forum.example or https://*.forum.example.
func ParseOrigins(text string) (Origins, error) {
	all := strings.Fields(text)
	if slices.ContainsFunc(all, func(origin string) bool { return !isOrigin(origin) }) {
		return nil, errors.New("expected space-separated origins such as https://forum.example")
	}
	return all, nil
}

func isOrigin(text string) bool {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") {
		return false
	}
	return u.Host != "" && text == u.Scheme+"://"+u.Host && !strings.ContainsAny(text, `;,'"`)
}

// sources returns the origins as a Content-Security-Policy source list.
func (o Origins) sources() string {
	if len(o) == 0 {
		return "'none'"
	}
	return strings.Join(o, " ")
}

// has reports whether the value of an Origin header is listed. Browsers send it in lower case, without a default port.
func (o Origins) has(origin string) bool {
	return slices.ContainsFunc(o, func(listed string) bool {
		defaultPort := ":80"
		if strings.HasPrefix(listed, "https:") {
			defaultPort = ":443"
		}
		listed = strings.TrimSuffix(strings.ToLower(listed), defaultPort)
		if scheme, domain, isWildcard := strings.Cut(listed, "://*."); isWildcard {
			return strings.HasPrefix(origin, scheme+"://") && strings.HasSuffix(origin, "."+domain)
		}
		return origin == listed
	})
}

// allowReads lets the scripts of the origins read the responses of next, which must be public.
func (o Origins) allowReads(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Add("Vary", "Origin")
		if origin := r.Header.Get("Origin"); o.has(origin) {
			w.Header().Set("Access-Control-Allow-Origin", origin)
		}
		next.ServeHTTP(w, r)
	})
}
