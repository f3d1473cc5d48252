package frommastodon

import (
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// Here conversations are derived from direct posts. Mastodon stores them, and members delete them without the posts.

// deletedConversations is a query for the direct posts of each member that Mastodon lists in no conversation, by their participants.
const deletedConversations = `with members as (select account_id as id from users where {{chunk "account_id"}}),
		direct as (select s.id, s.account_id, members.id as member from members join statuses s on s.account_id = members.id where s.visibility >= 3 and s.deleted_at is null
			union select s.id, s.account_id, members.id from members join mentions m on m.account_id = members.id join statuses s on s.id = m.status_id
				where s.visibility >= 3 and s.deleted_at is null),
		deleted as (select member, array(select account_id from mentions where status_id = d.id union select d.account_id order by 1) as people, max(d.id) as last
			from direct d left join account_conversations c on c.account_id = member and c.last_status_id = d.id group by 1, 2 having count(c.id) = 0)
	select a.id, {{account "a"}} as account, conversations from accounts a join (
		select member, json_agg(json_build_object('post', {{post "s" "sa"}},
			'others', (select json_agg({{account "m"}} order by m.id) from accounts m where m.id = any (people))) order by last) as conversations
		from deleted join statuses s on s.id = last join accounts sa on sa.id = s.account_id group by 1) each_member on member = a.id`

func conversationTables() []table {
	return []table{
		ownedTable("conversations", "account_conversations", `, r.unread, {{post "s" "sa"}} as post,
			(select json_agg({{account "m"}} order by m.id) from accounts m where m.id = any (r.participant_account_ids)) as others,
			not exists (select from account_conversations later where later.account_id = r.account_id and later.participant_account_ids = r.participant_account_ids
				and (later.last_status_id, later.id) > (r.last_status_id, r.id)) as latest`,
			`join statuses s on s.id = r.last_status_id join accounts sa on sa.id = s.account_id`, (*Migration).conversation),
		{name: "members with deleted conversations", needs: "account_conversations", keys: memberKeys, query: deletedConversations, build: from((*Migration).hideConversations)},
	}
}

type conversation struct {
	owned
	Unread, Latest bool
	Post           postRef
	Others         []accountRef
}

// id returns the id of a member's conversation.
func (in conversation) id(user string) string {
	var others []string
	for _, a := range in.Others {
		if id := a.id(); id != "" {
			others = append(others, id)
		}
	}
	return schema.ConversationID(user, others)
}

// conversation adds the number and the read marker of a conversation. All that have the same participants are one here.
func (*Migration) conversation(in conversation, r *record) error {
	user := in.Account.id()
	id := in.id(user)
	if r.numbers(schema.ForeignConversation, id); in.Latest {
		r.add(oldids.PutShown(user, id, r.number))
	}
	// The marker moves back if the conversation has become unread, so it is written either way.
	if read := in.Post.id(); in.Latest && in.Unread {
		r.add(store.Mutation{Key: schema.ConversationRead(user, id), Op: store.Put, Value: []byte(schema.Earliest(social.TimeOf(read)))})
	} else if in.Latest {
		r.add(store.Mutation{Key: schema.ConversationRead(user, id), Op: store.Put, Value: []byte(read)})
	}
	return usable(in.Post.id())
}

// hideConversations hides each conversation up to its last post. That need not be undone, since a later post shows it again.
func (*Migration) hideConversations(in struct {
	Account       accountRef
	Conversations []conversation
}, r *record,
) error {
	user := in.Account.id()
	r.isShared = true // conversations that differ only in deleted participants have one row
	for _, c := range in.Conversations {
		if usable(user, c.Post.id()) != nil {
			continue
		}
		r.add(store.Mutation{Key: schema.ConversationHidden(user, c.id(user)), Op: store.Put, Value: []byte(c.Post.id())})
	}
	return nil
}
