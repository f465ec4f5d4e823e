package access

import (
	"embed"

	"odradek/cmd/odradek/internal/console/web"
)

//go:embed *.html *.css
var files embed.FS

// Patterns returns the patterns of the gate's own routes.
func (g *Gate) Patterns() []string { return g.signInRoutes().Patterns() }

// signInRoutes returns the pages of a visitor who has no session.
func (g *Gate) signInRoutes() *web.Router {
	router := web.NewRouter(web.Options{Logger: g.options.Logger})
	section := router.Section("access", files, nil)
	section.Local("GET "+signInPath, g.showSignIn)
	section.Local("POST "+signInPath, g.signIn)
	section.Local("POST "+signOutPath, g.signOut)
	return router
}

func (f *signInForm) render(r *web.Request, err error) error {
	return r.Render(web.Page{Template: "sign_in.html", Title: "Sign in", Data: f, Err: err,
		Assets: []string{"access/sign_in.css"}})
}
