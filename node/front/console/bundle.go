package console

import (
	"embed"
	"io/fs"
)

//go:embed bundle
var embedded embed.FS

// bundle has what `npm run build` in web has generated.
var bundle, _ = fs.Sub(embedded, "bundle") // the name is valid
