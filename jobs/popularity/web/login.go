package web

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// codeTTL is how long a sign-in link is valid. It allows time to send the link to another person.
	codeTTL = 10 * time.Minute
	// cookieTTL is how long a browser stays signed in after opening a link.
	cookieTTL = 30 * 24 * time.Hour
	// maxCodes is the maximum number of outstanding sign-in links.
	maxCodes = 1000
	cookie   = "weir-popularity"
)

// errNoLogin is returned for a request without a valid token or cookie.
var errNoLogin = errors.New("authentication required; get a sign-in link with `ops open`, or send the header Authorization: Bearer TOKEN")

// Login authenticates clients with a shared token. Programs send it as a bearer token. Browsers send a cookie
// that is signed with it and set by a single-use link. Every calculator with the same token accepts the cookie,
// even after a restart.
type Login struct {
	key [sha256.Size]byte
	now func() time.Time

	mu    sync.Mutex
	codes map[string]time.Time // expiry time of each outstanding code
}

// NewLogin returns a Login for token, which should be long and random.
func NewLogin(token string, now func() time.Time) *Login {
	return &Login{key: sha256.Sum256([]byte(token)), now: now, codes: map[string]time.Time{}}
}

// guard wraps next so that it only receives authenticated requests. It also serves the sign-in links.
func (l *Login) guard(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /enter", l.enter)
	mux.Handle("GET /healthz", next) // unauthenticated for load balancers; exposes no data
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if !l.hasValidToken(r) && !l.hasValidCookie(r) {
			w.Header().Set("WWW-Authenticate", "Bearer")
			writeError(w, http.StatusUnauthorized, errNoLogin)
			return
		}
		next.ServeHTTP(w, r)
	})
	return mux
}

func (l *Login) hasValidToken(r *http.Request) bool {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	sum := sha256.Sum256([]byte(token))
	return ok && hmac.Equal(sum[:], l.key[:])
}

func (l *Login) hasValidCookie(r *http.Request) bool {
	c, err := r.Cookie(cookie)
	if err != nil {
		return false
	}
	until, signature, _ := strings.Cut(c.Value, ".")
	expiry, err := strconv.ParseInt(until, 10, 64)
	return err == nil && l.now().Unix() < expiry && hmac.Equal([]byte(signature), []byte(l.sign(until)))
}

func (l *Login) sign(until string) string {
	mac := hmac.New(sha256.New, l.key[:])
	mac.Write([]byte(cookie + " until " + until))
	return hex.EncodeToString(mac.Sum(nil))
}

// Invitation is the JSON response that contains a single-use sign-in path.
type Invitation struct {
	Path    string    `json:"path"`
	Expires time.Time `json:"expires"`
}

// invite creates a sign-in link. It is only reachable by local or authenticated clients.
func (l *Login) invite(w http.ResponseWriter, _ *http.Request) {
	code, expiry := rand.Text(), l.now().Add(codeTTL)
	l.mu.Lock()
	defer l.mu.Unlock()
	for old, expiry := range l.codes {
		if l.now().After(expiry) {
			delete(l.codes, old)
		}
	}
	if len(l.codes) >= maxCodes {
		writeError(w, http.StatusServiceUnavailable, errors.New("too many unused sign-in links; try again in ten minutes"))
		return
	}
	l.codes[code] = expiry
	writeJSON(w, http.StatusOK, Invitation{"/enter?code=" + code, expiry.UTC().Truncate(time.Second)})
}

// enter exchanges a single-use code for a session cookie.
func (l *Login) enter(w http.ResponseWriter, r *http.Request) {
	code := r.URL.Query().Get("code")
	l.mu.Lock()
	expiry, known := l.codes[code]
	delete(l.codes, code)
	l.mu.Unlock()
	if !known || l.now().After(expiry) {
		writeError(w, http.StatusUnauthorized, errors.New("this sign-in link has already been used or is more than ten minutes old; get a new one with `ops open`"))
		return
	}
	until := strconv.FormatInt(l.now().Add(cookieTTL).Unix(), 10)
	http.SetCookie(w, &http.Cookie{
		Name: cookie, Value: until + "." + l.sign(until), Path: "/", MaxAge: int(cookieTTL.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Referrer-Policy", "no-referrer")
	http.Redirect(w, r, "./", http.StatusSeeOther)
}
