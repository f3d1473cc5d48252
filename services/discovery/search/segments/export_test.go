package segments

import (
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	flushDelay = time.Millisecond
	m.Run()
}
