package dataset

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Vocabulary generates posts and queries from words and their frequencies. The words consist of the
// letters a to z.
type Vocabulary struct {
	words     []string // the most frequent first
	frequency distribution
}

const (
	inventedWords, commonWords, hashtags = 10_000, 20, 50
	wordsPerPost                         = 18
)

// VocabularyOf counts the words of two or more letters in posts. It fails if there are too few.
func VocabularyOf(posts []Post) (*Vocabulary, error) {
	counts := map[string]float64{}
	for _, p := range posts {
		for word := range strings.FieldsFuncSeq(strings.ToLower(p.Text), func(r rune) bool { return r < 'a' || r > 'z' }) {
			if len(word) > 1 {
				counts[word]++
			}
		}
	}
	if len(counts) < commonWords {
		return nil, fmt.Errorf("dataset: the posts have %d different words instead of at least %d", len(counts), commonWords)
	}
	words := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) })
	weights := make([]float64, len(words))
	for i, word := range words {
		weights[i] = counts[word]
	}
	return &Vocabulary{words, newDistribution(weights)}, nil
}

// InventedVocabulary returns invented words whose frequencies follow Zipf's law.
func InventedVocabulary() *Vocabulary {
	const consonants, vowels = "bdfgklmnprtvz", "aou"
	const syllables = len(consonants) * len(vowels)
	words, weights := make([]string, inventedWords), make([]float64, inventedWords)
	for i := range words {
		for n := i + syllables; n > 0; n /= syllables {
			words[i] += string([]byte{consonants[n%len(consonants)], vowels[n/len(consonants)%len(vowels)]})
		}
		weights[i] = math.Pow(float64(10+i), -1.1)
	}
	return &Vocabulary{words, newDistribution(weights)}
}

// Text returns the text of a post. It has a hashtag, and one in three mentions the username friend,
// unless that is empty.
func (v *Vocabulary) Text(random *rand.Rand, friend string) string {
	var b strings.Builder
	if random.IntN(3) == 0 && friend != "" {
		b.WriteString("@" + friend + " ")
	}
	for range wordsPerPost {
		b.WriteString(v.words[v.frequency.draw(random)] + " ")
	}
	return b.String() + "#topic" + strconv.Itoa(random.IntN(hashtags))
}

// Query returns two different common words.
func (v *Vocabulary) Query(random *rand.Rand) string {
	first := random.IntN(commonWords)
	return v.words[first] + " " + v.words[(first+1+random.IntN(commonWords-1))%commonWords]
}
