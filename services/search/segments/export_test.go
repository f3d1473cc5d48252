package segments

import (
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	gathering = time.Millisecond
	m.Run()
}
