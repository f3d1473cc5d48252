package mail

import (
	"embed"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"grapevine/node/locales"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

//go:embed templates
var templates embed.FS

// load reads a template, preferring the operator's, and test-renders it.
func (s *Service) load(name string) error {
	source, err := templates.ReadFile("templates/" + name + ".txt")
	if dir := s.cfg.Templates; dir != "" {
		if own, unread := os.ReadFile(filepath.Join(dir, name+".txt")); errors.Is(unread, fs.ErrNotExist) {
			_, err = os.Stat(dir)
		} else {
			source, err = text.BytesToUTF8(own), unread
		}
	}
	if err == nil {
		s.templates[name], err = template.New(name).Funcs(locales.English().Funcs()).Parse(text.Lines(string(source)))
	}
	if err == nil {
		_, _, err = s.render(social.MailMessage{Template: name})
	}
	return err
}

// render fills in the template of a message in its recipient's language. The first line is the subject.
func (s *Service) render(m social.MailMessage) (subject, body string, err error) {
	data := struct {
		social.MailMessage
		URL string
	}{MailMessage: m}
	if s.cfg.PublicURL != "" {
		data.URL = strings.TrimSuffix(s.cfg.PublicURL, "/") + m.Path
	}
	translated, err := s.templates[m.Template].Clone()
	if err != nil {
		return "", "", err
	}
	var b strings.Builder
	err = translated.Funcs(locales.Match(m.Languages).Funcs()).Execute(&b, data)
	subject, body, _ = strings.Cut(b.String(), "\n")
	return subject, strings.TrimSpace(body) + "\n", err
}
