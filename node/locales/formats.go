package locales

import (
	"strconv"
	"time"

	"golang.org/x/text/message"
	"golang.org/x/text/number"
)

// Number returns a number such as 12,345.
func (l *Locale) Number(n int) string {
	if 0 <= n && n < 1000 { // most, and the same everywhere
		return strconv.Itoa(n)
	}
	return message.NewPrinter(l.digits).Sprint(number.Decimal(n))
}

// Percent returns a number of hundredths, such as 50%.
func (l *Locale) Percent(n int) string {
	return message.NewPrinter(l.digits).Sprint(number.Percent(float64(n) / 100))
}

// Dates are in UTC. Their patterns and the names of the months are messages, because golang.org/x/text
// has none.

// Date returns a day, such as 2 January 2006.
func (l *Locale) Date(t time.Time) string {
	return l.TC("date, as in 2 January 2006", "{day} {month} {year}", dateValues(t, l.monthNames())...)
}

// ShortDate returns a day, such as 2 Jan 2006.
func (l *Locale) ShortDate(t time.Time) string {
	return l.TC("short date, as in 2 Jan 2006", "{day} {month} {year}", dateValues(t, l.shortMonthNames())...)
}

// Month returns a month, such as January 2006.
func (l *Locale) Month(t time.Time) string {
	return l.TC("month of a year, as in January 2006", "{month} {year}", dateValues(t, l.monthNames())...)
}

// DateTime returns a minute, such as 2 Jan 2006, 15:04 UTC.
func (l *Locale) DateTime(t time.Time) string {
	return l.T("{date}, {time} UTC", "date", own(l.ShortDate(t)), "time", own(t.UTC().Format("15:04")))
}

func dateValues(t time.Time, months [12]string) []any {
	year, month, day := t.UTC().Date()
	return []any{"day", day, "month", own(months[month-1]), "year", own(strconv.Itoa(year))}
}

func (l *Locale) monthNames() [12]string {
	return [...]string{
		l.TC("month", "January"), l.TC("month", "February"), l.TC("month", "March"), l.TC("month", "April"),
		l.TC("month", "May"), l.TC("month", "June"), l.TC("month", "July"), l.TC("month", "August"),
		l.TC("month", "September"), l.TC("month", "October"), l.TC("month", "November"), l.TC("month", "December"),
	}
}

func (l *Locale) shortMonthNames() [12]string {
	return [...]string{
		l.TC("short month", "Jan"), l.TC("short month", "Feb"), l.TC("short month", "Mar"), l.TC("short month", "Apr"),
		l.TC("short month", "May"), l.TC("short month", "Jun"), l.TC("short month", "Jul"), l.TC("short month", "Aug"),
		l.TC("short month", "Sep"), l.TC("short month", "Oct"), l.TC("short month", "Nov"), l.TC("short month", "Dec"),
	}
}
