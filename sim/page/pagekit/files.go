package pagekit

import "embed"

// Files holds the scripts and style sheets.
//
//go:embed *.css *.js
var Files embed.FS
