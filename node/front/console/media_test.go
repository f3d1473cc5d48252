package console_test

// pastes draws an image and pastes it into an element, as a browser does from the clipboard.
const pastes = `(async (box) => {
	const paper = Object.assign(document.createElement('canvas'), { width: 900, height: 300 }), pen = paper.getContext('2d');
	pen.fillStyle = 'teal';
	pen.fillRect(0, 0, 900, 300);
	const file = new File([await new Promise((done) => paper.toBlob(done, 'image/jpeg'))], 'sea.jpg', { type: 'image/jpeg' });
	const clipboardData = new DataTransfer();
	clipboardData.items.add(file);
	box.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`

// drops drops a file on an element, as if dragged from a folder.
const drops = `((box) => {
	const dataTransfer = new DataTransfer();
	dataTransfer.items.add(new File(['no picture'], 'notes.txt', { type: 'text/plain' }));
	box.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
})(document.querySelector('#post-text'))`
