package popularity

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"weir/jobs/internal/program"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
)

// serveWeb mounts the web page on the metrics server and, if --http-address is set, starts a second server for
// other hosts. The returned function closes the second server.
func (c *calculator) serveWeb(metrics *program.HTTPServer) (closePage func() error, err error) {
	s, pages := c.settings, c.web()
	if s.HTTPAddress != "" && s.HTTPAccess == accessToken {
		token, err := readToken(s.HTTPTokenFile, os.Getenv)
		if err != nil {
			return nil, err
		}
		pages.Login = web.NewLogin(token, time.Now)
	}
	if loopback(metrics.Address()) { // the metrics server does not authenticate clients
		metrics.Handle("/", pages.Local())
	}
	if s.HTTPAddress == "" {
		return func() error { return nil }, nil
	}
	open, err := program.Listen(s.HTTPAddress, c.log)
	if err != nil {
		return nil, fmt.Errorf("start web server: %w; choose a different --http-address", err)
	}
	if s.HTTPAccess == "" {
		open.Handle("/", pages.Local())
	} else {
		open.Handle("/", pages.Remote())
	}
	c.log.Info("serving web page", "address", open.Address(), "access", s.HTTPAccess)
	return open.Close, nil
}

func loopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && net.ParseIP(host).IsLoopback()
}

func (c *calculator) web() *web.Server {
	s, views := c.settings, view.All(c.settings.Views)
	if s.SparkTopic != "" {
		views = append(views, view.View{Name: view.OnSpark})
	}
	return &web.Server{
		Topic: s.Topic, Version: program.Version(), Weights: s.Weights, Views: views, Interval: s.Interval,
		Healthy: c.health, Link: s.PageLink, Origins: s.Origins,
		Rank: func(ctx context.Context, v view.View) (web.Standing, error) {
			e, err := c.readyEngine()
			if err != nil {
				return web.Standing{}, err
			}
			if v.Name == view.OnSpark {
				return e.sparkStanding(ctx, c.onSpark.Load())
			}
			return e.standing(ctx, v)
		},
		History: func(ctx context.Context, page string) (store.History, error) {
			e, err := c.readyEngine()
			if err != nil {
				return store.History{}, err
			}
			return e.history(ctx, page)
		},
	}
}

// readyEngine returns the engine, or web.ErrStarting before its first commit.
func (c *calculator) readyEngine() (*engine, error) {
	if e := c.engine.Load(); e != nil && e.lastTick.Load() != 0 {
		return e, nil
	}
	return nil, web.ErrStarting
}
