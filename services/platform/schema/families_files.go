package schema

// Files. Code that removes the row referring to a file also removes the file.
var (
	FamilyFile = family(Kind{Number: 60, Name: "file", Key: Parts{label("file")},
		Origin: source, Lifetime: withFile, Handler: leader,
		Export: imported, Restore: Restore{Phase: PhaseFiles}, Feed: notFed(inParent), Access: Neutral})
	FieldContent = field(Field{Number: 1, Name: "content"}, FamilyFile)     // describes the content, once it is complete
	FieldKept    = field(Field{Number: 2, Name: "kept"}, FamilyFile)        // something refers to the file
	FieldDue     = field(Field{Number: 3, Name: "expires at"}, FamilyFile)  // nothing referred to it after a day
	FieldHeld    = field(Field{Number: 4, Name: "held for"}, FamilyFile)    // the job that needs the file
	FieldReport  = field(Field{Number: 5, Name: "evidence of"}, FamilyFile) // the report that uses the file as evidence
	// The ActionEvidence that has taken over from that report.
	FieldAction     = field(Field{Number: 6, Name: "evidence for"}, FamilyFile)
	FieldOwner      = field(Field{Number: 7, Name: "owner"}, FamilyFile)
	FieldHashes     = field(Field{Number: 8, Name: "hashes"}, FamilyFile)     // see Medium.Hashes
	FieldConversion = field(Field{Number: 9, Name: "conversion"}, FamilyFile) // see Medium.Conversion
	// The metadata of an image, video or audio file.
	FieldMedium      = field(Field{Number: 10, Name: "kind of media"}, FamilyFile)
	FieldDescription = field(Field{Number: 11, Name: "description"}, FamilyFile) // the alt text
	FieldUsedBy      = field(Field{Number: 12, Name: "used by"}, FamilyFile)     // the post or account that shows the file
	FieldDuration    = field(Field{Number: 15, Name: "duration"}, FamilyFile)    // of video or audio, in milliseconds
	FieldFocus       = field(Field{Number: 59, Name: "focal point"}, FamilyFile)
	FieldThumbnail   = field(Field{Number: 60, Name: "thumbnail"}, FamilyFile)
	FieldPlayback    = field(Field{Number: 61, Name: "playback"}, FamilyFile)                // whether a video is silent, and the size of a GIF's video
	FieldSource      = field(Field{Number: 70, Name: "source"}, FamilyFile)                  // the URL of a file on another server
	FieldCopy        = field(Field{Number: 85, Name: "name of the cached copy"}, FamilyFile) // see RemoteFile

	FamilyPiece = family(Kind{Number: 61, Name: "file pieces", Key: Parts{label("file"), label("offset"), blockHash("block")},
		Origin: source, Lifetime: withFile, Handler: leader,
		Export: imported, Restore: Restore{Phase: PhasePieces}, Feed: notFed(inParent), Access: Neutral})
	FamilyBlockUse = family(Kind{Number: 62, Name: "block references", Key: Parts{blockHash("block"), label("file"), label("offset")},
		Origin: reverseOf(FamilyPiece), Lifetime: withFile, Handler: nobody, Indexed: true})
	FamilyFileSum = family(Kind{Number: 237, Name: "sums of the file", Key: Parts{label("file"), blockHash("sum")},
		Origin: source, Lifetime: withFile, Handler: leader,
		Export: notExported(inParent), Restore: notRestored(inParent), Feed: notFed(inParent), Access: Neutral})
	FamilySummedFile = family(Kind{Number: 238, Name: "files with the sum", Key: Parts{blockHash("sum"), label("file")},
		Origin: reverseOf(FamilyFileSum), Lifetime: withFile, Handler: nobody})
	FamilyUnreferencedFile = family(Kind{Number: 63, Name: "new file", Key: Parts{label("file")},
		Origin: from(FamilyFile), Lifetime: withFile, Handler: nobody, Indexed: true,
		Restore: Restore{Phase: PhasePieces, OnlyDeleted: true}})
)

// Images, video and audio. Their files are deleted with these rows.
var (
	FamilyPostMedia = family(Kind{Number: 66, Name: "post media", Key: Parts{postID("post"), label("file")},
		Origin: source, Lifetime: withPost, Handler: leader,
		Export: imported, Restore: Restore{Phase: PhaseUses}, Feed: notFed(inParent), Access: Neutral})
	FamilyFormerFile = family(Kind{Number: 213, Name: "former files", Key: Parts{postID("post"), label("file")},
		Origin: source, Lifetime: withPost, Handler: leader,
		Export: notExported(inParent), Restore: notRestored(inParent), Feed: notFed(inParent), Access: Neutral,
		Feature: feature(Feature{Name: "purging the files that were edited out of a post", Version: 7, Before: written})})
	FamilyProfilePicture = family(Kind{Number: 67, Name: "profile images", Key: Parts{userID("user"), label("file")},
		Origin: source, Lifetime: withAccount, Handler: leader,
		Export: imported, Restore: Restore{Phase: PhaseUses}, Feed: notFed(inParent), Access: Neutral})
	FamilyThumbnail = family(Kind{Number: 211, Name: "thumbnails", Key: Parts{label("file"), label("image")},
		Origin: source, Lifetime: withFile, Handler: leader,
		Export: imported, Restore: Restore{Phase: PhaseThumbnails}, Feed: notFed(inParent), Access: Neutral})
	FamilyEmoji = family(Kind{Number: 210, Name: "custom emoji", Key: Parts{label("community"), label("shortcode")},
		Origin: source, Lifetime: never, Handler: nobody,
		Export: notExported(ofCommunity), Restore: notRestored(ofCommunity), Feed: notFed(ofCommunity), Access: Neutral,
		Switched: true})
	FieldEmojiCategory = field(Field{Number: 1, Name: "category"}, FamilyEmoji)
	FieldEmojiHidden   = field(Field{Number: 2, Name: "hidden"}, FamilyEmoji)
)
