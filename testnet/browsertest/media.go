//go:build full

package browsertest

import (
	"path/filepath"
	"testing"
)

// Pastes draws an image and pastes it into an element, as a browser does from the clipboard.
const Pastes = `(async (box) => {
	const paper = Object.assign(document.createElement('canvas'), { width: 900, height: 300 }), pen = paper.getContext('2d');
	pen.fillStyle = 'teal';
	pen.fillRect(0, 0, 900, 300);
	const file = new File([await new Promise((done) => paper.toBlob(done, 'image/jpeg'))], 'sea.jpg', { type: 'image/jpeg' });
	const clipboardData = new DataTransfer();
	clipboardData.items.add(file);
	box.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

// Drops drops a file on an element, as if dragged from a folder.
const Drops = `((box) => {
	const dataTransfer = new DataTransfer();
	dataTransfer.items.add(new File(['no picture'], 'notes.txt', { type: 'text/plain' }));
	box.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

// MediaFiles returns test data of services/content, as paths that a browser can open. It is for the
// packages in node/front/console/e2e.
func MediaFiles(t *testing.T, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join("../../../../../services/content", pattern))
	if err != nil || len(found) == 0 {
		t.Fatalf("%s: %d files, %v", pattern, len(found), err)
	}
	for i, name := range found {
		if found[i], err = filepath.Abs(name); err != nil {
			t.Fatal(err)
		}
	}
	return found
}
