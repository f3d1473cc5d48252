package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// emojiVerbs manage the custom emoji of the community.
type emojiVerbs struct {
	List   listEmojiVerb   `cmd:"" default:"withargs" help:"List the custom emoji."`
	Set    setEmojiVerb    `cmd:"" help:"Add or change an emoji."`
	Remove removeEmojiVerb `cmd:"" help:"Remove an emoji."`
}

type listEmojiVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (listEmojiVerb) Help() string {
	return `Members write them as :shortcode: in posts, polls and profiles.

  grapevine emoji`
}

func (v *listEmojiVerb) Run(c *console) error {
	api := v.withOptionalToken(c).client // a members-only community needs a token
	if v.AccountToken != "" {
		api = c.client.With(client.WithToken(v.AccountToken))
	}
	all, err := api.Emoji(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	return c.show(all, emojiRows(all.Items...))
}

func emojiRows(all ...social.Emoji) *rows {
	t := head("shortcode", "category", "picker", "image")
	for _, e := range all {
		picker := "shown"
		if e.Hidden {
			picker = "hidden"
		}
		t.add(e.Shortcode, cmp.Or(excerpt(e.Category), "-"), picker, e.URL)
	}
	return t
}

type setEmojiVerb struct {
	staff     `embed:""`
	Shortcode string  `arg:"" help:"Its name: letters, digits and underscores."`
	Image     string  `field:"file" placeholder:"FILE" help:"An image of up to 256 KiB, which may be animated. A new emoji needs one."`
	Category  *string `help:"The heading under which apps list it. Empty for none."`
	Hidden    *bool   `help:"Leave it out of the pickers of apps; --hidden=false offers it again."`
}

// Help implements kong.HelpProvider.
func (setEmojiVerb) Help() string {
	return `Existing posts and profiles show the change too.

  grapevine emoji set teapot --image teapot.png --category Tea --secret-file secret
  grapevine emoji set teapot --hidden --secret-file secret`
}

func (v *setEmojiVerb) Run(c *console) error {
	shortcode, patch := strings.Trim(v.Shortcode, ":"), social.EmojiPatch{Category: v.Category, Hidden: v.Hidden}
	hasPatch := patch != social.EmojiPatch{}
	if v.Image == "" && !hasPatch {
		return &hinted{errors.New("there is nothing to set"), "pass --image, --category or --hidden"}
	}
	return v.do(c, func(as *client.Client) (err error) {
		var e social.Emoji
		if v.Image != "" {
			e, err = v.upload(c, as, shortcode)
		}
		if err == nil && hasPatch {
			e, err = as.UpdateEmoji(c.ctx, shortcode, patch)
		}
		if err != nil {
			return err
		}
		return c.show(e, emojiRows(e))
	})
}

func (v *setEmojiVerb) upload(c *console, as *client.Client, shortcode string) (social.Emoji, error) {
	file, err := os.Open(v.Image)
	if err != nil {
		return social.Emoji{}, &hinted{err, "give the path of an image with --image"}
	}
	defer file.Close()
	return as.PutEmoji(c.ctx, shortcode, file)
}

type removeEmojiVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	Shortcode   string `arg:"" help:"Its name, from grapevine emoji."`
}

// Help implements kong.HelpProvider.
func (removeEmojiVerb) Help() string {
	return `Posts and profiles that use it then show its shortcode. To keep it in those, hide it instead.

  grapevine emoji remove teapot --secret-file secret`
}

func (v *removeEmojiVerb) Run(c *console) error {
	shortcode := strings.Trim(v.Shortcode, ":")
	return v.do(c, func(as *client.Client) error {
		if err := v.confirm(c, "remove the emoji :%s:", shortcode); err != nil {
			return err
		}
		if err := as.RemoveEmoji(c.ctx, shortcode); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": shortcode}, fmt.Sprintf(":%s: was removed", shortcode))
	})
}
