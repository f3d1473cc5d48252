package frommastodon

import "testing"

func TestALinkInMarkdownEndsBeforeMarkupAndOtherScripts(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		"https://a.example/x_y_z を見て": `<a href="https://a.example/x_y_z">https://a.example/x_y_z</a> を見て`,
		"https://a.example/xを見て":      `<a href="https://a.example/x">https://a.example/x</a>を見て`,
		"https://a.example/x**b**":    `<a href="https://a.example/x">https://a.example/x</a><strong>b</strong>`,
		"www.a.example~~s~~\n<b>":     `<a href="http://www.a.example">www.a.example</a><del>s</del><br>` + "\n<b>",
	} {
		if got := fromMarkdown([]byte(source)); got != "<p>"+want+"</p>\n" {
			t.Errorf("%q became %q", source, got)
		}
	}
}
