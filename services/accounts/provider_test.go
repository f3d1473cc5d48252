package accounts_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

type claims = signintest.Claims

const site = "https://social.example"

// club is a sharded community whose provider says what a test wants. Its member ada is linked to the subject "1".
type club struct {
	*simcluster.Simulation
	mock    *signintest.Mock
	visitor *client.Client
}

func withClub(t *testing.T, test func(club)) {
	t.Parallel()
	mock := signintest.StartMock(t)
	synctest.Test(t, func(t *testing.T) {
		s := simcluster.Sharded.Open(t, simcluster.LAN, nil)
		s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = site }
		s.Run(func() {
			w := club{s, mock, s.As(simcluster.Visitor, 0)}
			w.set(func(*social.Provider) {})
			w.Join("ada")
			setAddress(s, "ada@example.org")
			w.Succeeds(w.link("1", "ada", simcluster.Password))
			w.Mailed()
			test(w)
		})
	})
}

// RoundTrip reaches each node by its name, as a backup does.
func (w club) RoundTrip(r *http.Request) (*http.Response, error) {
	isAsked := func(n *simcluster.Node) bool { return string(n.Name) == r.URL.Hostname() }
	return w.Nodes[slices.IndexFunc(w.Nodes, isAsked)].RoundTrip(r)
}

func (w club) set(change func(*social.Provider)) {
	change(&w.mock.Provider)
	w.Succeeds(w.Operator().SetProvider(w.T.Context(), w.mock.Provider))
	w.mock.ClientSecret, w.mock.Links = "", ""
}

func (w club) finish(again bool, token, info claims) (client.SignOnResult, error) {
	begun := testenv.Must(w.As(simcluster.Visitor, 1).BeginSignOn(w.T.Context(), again))
	return w.As(simcluster.Visitor, 2).FinishSignOn(w.T.Context(), w.mock.LogIn(begun, token, info))
}

func (w club) signOn(subject string) client.SignOnResult {
	return testenv.Must(w.finish(false, claims{"sub": subject}, nil))
}

func (w club) link(subject, name, password string) (social.Session, error) {
	owner := social.Credentials{Username: name, Password: password}
	link := client.NewIdentityLink{Identity: w.signOn(subject).Identity, Credentials: owner}
	return w.visitor.LinkIdentity(w.T.Context(), link)
}

func (w club) signUp(person client.SignOnResult, in client.ExternalSignUp) (social.Session, error) {
	in.Identity = person.Identity
	return w.visitor.SignUpExternally(w.T.Context(), in)
}

func (w club) configure(patch social.SettingsPatch) {
	w.Succeeds(w.Operator().ChangeSettings(w.T.Context(), patch))
	w.Settle()
}

func (w club) suspend(ref string) {
	w.Succeeds(w.Operator().Moderate(w.T.Context(),
		social.NewAction{Action: social.ActSuspend, User: ref, Reason: "spam"}))
	w.Settle()
}

func TestAnIDTokenIsCheckedWhole(t *testing.T) {
	withClub(t, func(w club) {
		for _, wrong := range []claims{{"exp": 1000}, {"exp": 1300, "iat": 1000}, {"exp": nil}, {"azp": "another"}} {
			wrong["sub"] = "1"
			w.Refused(503, "Club is not working")(w.finish(false, wrong, nil))
		}
		w.Succeeds(w.finish(false, claims{"sub": "1", "azp": "grapevine"}, nil))
		w.Refused(503, "")(w.finish(false, claims{"sub": "1"}, claims{"sub": "2"}))
		for verified, isTrue := range map[any]bool{nil: false, "True": true, "false": false, true: true} {
			info := claims{"sub": fmt.Sprint(verified, isTrue), "email": "b@example.org", "email_verified": verified}
			person := testenv.Must(w.finish(false, claims{"sub": info["sub"]}, info))
			made := testenv.Must(w.signUp(person, client.ExternalSignUp{Username: fmt.Sprintf("b%x", fmt.Sprint(verified))}))
			w.Tokens["b"] = made.Token
			w.Equal(fmt.Sprint(isTrue), testenv.Must(w.As("b", 0).Security(w.T.Context())).Email != "")
		}
	})
}

func TestOnlyARecentAuthenticationConfirms(t *testing.T) {
	withClub(t, func(w club) {
		confirms := func(again bool, age time.Duration) bool {
			token := claims{"sub": "1"}
			if age >= 0 {
				token["auth_time"] = signintest.MockTime - age.Seconds()
			}
			result := testenv.Must(w.finish(again, token, nil))
			_, err := w.As("ada", 3).PasskeyOptions(w.T.Context(), result.Ticket)
			w.Equal(fmt.Sprint(result.Confirms), err == nil)
			w.Succeeds(w.visitor.LogIn(w.T.Context(), client.Login{Username: "ada", Password: result.Ticket}))
			return result.Confirms
		}
		const unknown = -1
		w.Equal("true false false", confirms(false, time.Minute), confirms(false, 6*time.Hour), confirms(false, unknown))
		w.Equal("true false false", confirms(true, 0), confirms(true, time.Minute), confirms(true, unknown))
		w.set(func(p *social.Provider) { p.TrustsPrompt = true })
		w.Equal("true false false", confirms(true, unknown), confirms(true, time.Minute), confirms(false, unknown))
		w.Equal("true", strings.Contains(testenv.Must(w.visitor.BeginSignOn(w.T.Context(), true)).URL, "max_age=0"))
	})
}

func TestAResetGivesNobodyElseALinkedAccount(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.set(func(p *social.Provider) { p.Only = true })
		w.Succeeds(w.visitor.AskForReset(ctx, client.LostPassword{Username: "ada"}))
		w.Equal("0", len(w.Mailed()))
		code := testenv.Must(w.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true})).Code
		w.Succeeds(w.visitor.ResetPassword(ctx, code, "a new password"))
		w.Refused(409, "another single sign-on")(w.link("2", "ada", "a new password"))
		w.Succeeds(w.link("1", "ada", "a new password"))
	})
}

func TestASuspensionBlocksThePersonBehindTheAccount(t *testing.T) {
	withClub(t, func(w club) {
		w.suspend("@ada")
		w.Succeeds(w.visitor.DeleteSuspended(w.T.Context(),
			social.Credentials{Username: "ada", Password: w.signOn("1").Ticket}))
		w.Settle()
		w.Refused(403, "no sign-up or link")(w.signUp(w.signOn("1"), client.ExternalSignUp{Username: "again"}))
		w.Join("bob")
		w.Refused(403, "no sign-up or link")(w.link("1", "bob", simcluster.Password))
		byAddress := testenv.Must(w.finish(false, claims{"sub": "2", "email": "ada@example.org"}, nil))
		w.Refused(403, "")(w.signUp(byAddress, client.ExternalSignUp{Username: "again", Email: new("other@example.org")}))
		w.Succeeds(w.signUp(w.signOn("3"), client.ExternalSignUp{Username: "again"}))
	})
}

func TestDeletingASuspendedAccountBlocksAPersonWhomTheSuspensionHasNot(t *testing.T) {
	for by, remove := range map[string]func(club){
		"its owner": func(w club) {
			owner := social.Credentials{Username: "ada", Password: w.signOn("2").Ticket}
			w.Succeeds(w.visitor.DeleteSuspended(w.T.Context(), owner))
		},
		"staff": func(w club) {
			removal := social.NewAction{Action: social.ActDelete, User: "@ada", Reason: "spam"}
			w.Succeeds(w.Operator().Moderate(w.T.Context(), removal))
		},
	} {
		t.Run(by, func(t *testing.T) {
			withClub(t, func(w club) {
				w.suspend("@ada")
				w.Succeeds(w.Operator().SetIdentityLink(w.T.Context(), "@ada", client.LinkTarget{Subject: "2"}))
				remove(w)
				w.Settle()
				w.Refused(403, "no sign-up or link")(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "again"}))
			})
		})
	}
}

func TestRequestsAtOnceLinkAPersonToOneAccountAtMost(t *testing.T) {
	withClub(t, func(w club) {
		w.Join("bob")
		var requests sync.WaitGroup
		var linked atomic.Int32
		for node, ref := range []string{"@ada", "@bob"} {
			operator := w.As(simcluster.Operator, node)
			requests.Go(func() {
				if _, err := operator.SetIdentityLink(w.T.Context(), ref, client.LinkTarget{Subject: "2"}); err == nil {
					linked.Add(1)
				}
			})
		}
		requests.Wait()
		w.Settle()
		holder := w.signOn("2")
		w.Equal(fmt.Sprint(holder.Ticket != "", " false"), linked.Load() == 1, linked.Load() == 2)
		w.Equal(fmt.Sprint(holder.Username != "ada"), w.signOn("1").Ticket != "") // a refusal has cost no link
	})
}

func TestLinksFollowAProviderThatMoves(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.mock.Issuer = w.mock.Realm("moved")
		w.Refused(409, "links of 1 account")(w.Operator().SetProvider(ctx, w.mock.Provider))
		w.set(func(p *social.Provider) { p.Links = social.KeepLinks })
		w.set(func(p *social.Provider) { p.Links = social.DropLinks })
		w.Equal("", w.signOn("1").Ticket) // but the secret is kept
		w.set(func(p *social.Provider) { p.Links = social.KeepLinks })
		w.Equal("ada", w.signOn("1").Username)

		w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "bob"}))
		w.set(func(p *social.Provider) { p.Issuer, p.Links = w.mock.Realm("moved-again"), social.KeepLinks })
		w.Succeeds(w.Operator().RemoveProvider(ctx))
		w.set(func(p *social.Provider) { p.ClientSecret = signintest.MockSecret })
		w.Equal("ada bob", w.signOn("1").Username, w.signOn("2").Username)
	})
}

// moveTo changes the issuer to a realm of the mock.
func (w club) moveTo(realm, links string) {
	w.set(func(p *social.Provider) {
		p.Issuer, p.Links, p.ClientSecret = w.mock.Realm(realm), links, signintest.MockSecret
	})
}

func TestNoWayBackGivesANamesakeAnAccountThatWasLinkedAfterAMove(t *testing.T) {
	for name, meanwhile := range map[string]func(club){
		"directly":               func(club) {},
		"after taking it back":   func(w club) { w.moveTo("second", social.DropLinks) },
		"after a removal":        func(w club) { w.Succeeds(w.Operator().RemoveProvider(w.T.Context())) },
		"after another provider": func(w club) { w.moveTo("third", social.DropLinks) },
		"after another move":     func(w club) { w.moveTo("third", social.KeepLinks) },
	} {
		t.Run(name, func(t *testing.T) {
			withClub(t, func(w club) {
				first := w.mock.Issuer
				w.moveTo("second", social.KeepLinks)
				w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "bob"}))
				meanwhile(w)
				w.set(func(p *social.Provider) {
					p.Issuer, p.Links, p.ClientSecret = first, social.DropLinks, signintest.MockSecret
				})
				w.Settle()
				w.Equal("ada true", w.signOn("1").Username, w.signOn("2").Ticket == "")
				w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "namesake"}))
			})
		})
	}
}

func TestLinksMadeAfterAMoveSurviveAReturnOnlyIfTheOperatorKeepsThem(t *testing.T) {
	withClub(t, func(w club) {
		w.moveTo("second", social.KeepLinks)
		w.moveTo("third", social.KeepLinks)
		w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "bob"}))
		w.mock.Issuer = w.mock.Realm("second")
		w.Refused(409, "@bob")(w.Operator().SetProvider(w.T.Context(), w.mock.Provider))
		w.moveTo("second", social.KeepLinks)
		w.moveTo("third", social.DropLinks) // now it is only another provider
		w.moveTo("second", social.DropLinks)
		w.Equal("ada bob", w.signOn("1").Username, w.signOn("2").Username)
	})
}

func TestTheOperatorListsMovesAndRemovesLinks(t *testing.T) {
	withClub(t, func(w club) {
		ctx, operator := w.T.Context(), w.Operator()
		linked := func() (names []string) {
			w.Settle()
			for _, l := range testenv.Must(operator.IdentityLinks(ctx, social.PageRequest{})).Items {
				names = append(names, l.Username)
			}
			return names
		}
		w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "ada2"}))
		w.Equal("[ada ada2]", linked())
		w.Refused(409, "@ada2")(operator.SetIdentityLink(ctx, "@ada", client.LinkTarget{Subject: "2"}))
		w.Succeeds(operator.SetIdentityLink(ctx, "@ada", client.LinkTarget{From: "@ada2"}))
		w.Equal("[ada] ada  1", linked(), w.signOn("2").Username, w.signOn("1").Ticket, len(w.Mailed()))
		w.Succeeds(operator.SetIdentityLink(ctx, "@ada2", client.LinkTarget{Subject: "1"}))
		w.Succeeds(operator.RemoveIdentityLink(ctx, "@ada"))
		w.Equal("[ada2] ada2 true", linked(), w.signOn("1").Username, strings.Contains(fmt.Sprint(w.Mailed()), "unlinked"))
		w.Refused(404, "not linked")(operator.IdentityLinkOf(ctx, "@ada"))
	})
}

func TestASignUpPublishesOnlyWhatThePersonWants(t *testing.T) {
	withClub(t, func(w club) {
		for want, in := range map[string]client.ExternalSignUp{
			"nightowl":   {Username: "nightowl"},
			"Owl":        {Username: "owl", DisplayName: new("Owl")},
			"Grace Real": {Username: "grace"},
		} {
			person := testenv.Must(w.finish(false, claims{"sub": want, "name": "Grace Real", "nickname": "grace"}, nil))
			w.Equal("Grace Real "+want, person.DisplayName, testenv.Must(w.signUp(person, in)).User.DisplayName)
		}
	})
}

func TestEverySignUpModeCanBeCompletedWithoutOptionalClaims(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		for _, mode := range []social.SignUpMode{social.SignUpOpen, social.SignUpInvite, social.SignUpApproval} {
			w.configure(social.SettingsPatch{SignUp: &mode, RequireEmail: new(true), ProofOfWork: new(true)})
			in := client.ExternalSignUp{Username: "by_" + string(mode)}
			if mode == social.SignUpInvite {
				in.Invite = testenv.Must(w.Operator().Invite(ctx, social.NewInvite{})).Code
			}
			w.Refused(422, "email")(w.signUp(w.signOn(in.Username), in))
			in.Email = new(in.Username + "@example.org")
			made := testenv.Must(w.signUp(w.signOn(in.Username), in))
			w.Succeeds(w.visitor.ConfirmEmail(ctx, w.Mailed()[0].Code))
			if mode == social.SignUpApproval {
				w.Succeeds(w.Operator().Moderate(ctx, social.NewAction{Action: social.ActApprove, User: made.User.ID}))
			}
			w.Settle()
			w.Succeeds(w.visitor.LogIn(ctx, client.Login{Username: in.Username, Password: w.signOn(in.Username).Ticket}))
		}
	})
}

func TestAMistypedAddressCanBeCorrectedBeforeTheFirstLogin(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.configure(social.SettingsPatch{RequireEmail: new(true)})
		w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "bob", Email: new("bob@mistyped.example")}))
		w.Succeeds(w.visitor.SignUp(ctx,
			client.SignUp{Username: "cy", Password: simcluster.Password, Email: "cy@mistyped.example"}))
		owners := map[string]string{"bob": w.signOn("2").Ticket, "cy": simcluster.Password}
		strays := w.Mailed()
		for name, secret := range owners {
			owner := social.Credentials{Username: name, Password: secret}
			w.Refused(422, "email")(nil, w.visitor.CorrectEmail(ctx, "no address", owner))
			w.Succeeds(w.visitor.CorrectEmail(ctx, name+"@example.org", owner))
		}
		corrected := w.Mailed()
		w.Equal("2 2", len(strays), len(corrected))
		for i := range corrected {
			w.Refused(404, "")(nil, w.visitor.ConfirmEmail(ctx, strays[i].Code))
			w.Succeeds(w.visitor.ConfirmEmail(ctx, corrected[i].Code))
		}
		for name, secret := range owners {
			w.Tokens[name] = testenv.Must(w.visitor.LogIn(ctx, client.Login{Username: name, Password: secret})).Token
			w.Equal(name+"@example.org", testenv.Must(w.As(name, 0).Security(ctx)).Email)
		}
	})
}

func TestACorrectedAddressThatNeedsApprovalEntersTheQueue(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.configure(social.SettingsPatch{RequireEmail: new(true)})
		rule := social.NewSignUpRule{Value: "doubtful.example", Effect: social.EffectApproval}
		w.Succeeds(w.Operator().AddSignUpRule(ctx, social.BlockedMailDomains, rule))
		w.Succeeds(w.signUp(w.signOn("2"), client.ExternalSignUp{Username: "bob", Email: new("bob@mistyped.example")}))
		owner := social.Credentials{Username: "bob", Password: w.signOn("2").Ticket}
		for _, address := range []string{"bbo@doubtful.example", "bob@doubtful.example"} {
			w.Mailed()
			w.Succeeds(w.visitor.CorrectEmail(ctx, address, owner))
		}
		w.Succeeds(w.visitor.ConfirmEmail(ctx, w.Mailed()[0].Code))
		w.Refused(403, "approval")(w.visitor.LogIn(ctx, client.Login{Username: "bob", Password: owner.Password}))
		w.Succeeds(w.Operator().Moderate(ctx, social.NewAction{Action: social.ActApprove, User: "@bob"}))
		w.Succeeds(w.visitor.LogIn(ctx, client.Login{Username: "bob", Password: owner.Password}))
	})
}

// signUpCutOff signs a person up on a node that is cut off, under the first name that the node can give.
func (w club) signUpCutOff(node int, person client.SignOnResult, meanwhile func()) (made social.Session) {
	var others []p2p.NodeID
	for _, n := range slices.Delete(slices.Clone(w.Nodes), node, node+1) {
		others = append(others, n.Name)
	}
	w.AllowOneCopy()
	w.Settle()
	w.Net.Partition([]p2p.NodeID{w.Nodes[node].Name}, others)
	w.Settle()
	for i := 0; i < 20 && made.User.ID == ""; i++ {
		in := client.ExternalSignUp{Identity: person.Identity, Username: fmt.Sprintf("cut_%d_%d", node, i)}
		made, _ = w.As(simcluster.Visitor, node).SignUpExternally(w.T.Context(), in)
	}
	meanwhile()
	w.Net.Heal()
	w.Converge()
	w.Settle()
	return made
}

// untilPlaced calls try with new subjects and each node in turn, until the ring lets it make its case.
func (w club) untilPlaced(try func(subject string, node int) (isPlaced bool)) {
	for i := range 100 {
		if try(fmt.Sprint("person", i), i%len(w.Nodes)) {
			return
		}
	}
	w.T.Fatal("no node has had the right partitions")
}

func TestABlockedPersonWhoSignsUpOutOfReachOfTheRulesIsNotApproved(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.untilPlaced(func(subject string, node int) bool {
			w.Succeeds(w.signUp(w.signOn(subject), client.ExternalSignUp{Username: subject}))
			w.suspend("@" + subject)
			w.Succeeds(w.visitor.DeleteSuspended(ctx, social.Credentials{Username: subject, Password: w.signOn(subject).Ticket}))
			w.Settle()
			made := w.signUpCutOff(node, w.signOn(subject), func() {})
			if made.User.ID == "" {
				return false
			}
			approval := social.NewAction{Action: social.ActApprove, User: made.User.ID}
			w.Refused(409, "rules for sign-ups block")(w.Operator().Moderate(ctx, approval))
			return true
		})
	})
}

func TestASecondAccountFromASplitIsNoWayAroundASuspension(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		w.untilPlaced(func(subject string, node int) bool {
			person := w.signOn(subject)
			var newer social.Session
			older := w.signUpCutOff(node, person, func() {
				time.Sleep(time.Second) // IDs sort by time
				in := client.ExternalSignUp{Identity: person.Identity, Username: subject}
				newer, _ = w.As(simcluster.Visitor, (node+1)%len(w.Nodes)).SignUpExternally(ctx, in)
			})
			if older.User.ID == "" || newer.User.ID == "" {
				return false
			}
			works := func(s social.Session) bool { return testenv.Must(w.Operator().IdentityLinkOf(ctx, s.User.ID)).Works }
			w.Equal("true false", works(older), works(newer))
			w.suspend(older.User.ID)
			owner := social.Credentials{Username: older.User.Username, Password: w.signOn(subject).Ticket}
			w.Succeeds(w.visitor.DeleteSuspended(ctx, owner))
			w.Settle()
			w.Equal("", w.signOn(subject).Ticket)
			return true
		})
	})
}

func TestARestoreLeavesAPersonsLoginsWithTheNewerAccount(t *testing.T) {
	withClub(t, func(w club) {
		ctx := w.T.Context()
		backup := testenv.Must(os.Create(filepath.Join(w.T.TempDir(), "backup")))
		defer backup.Close()
		w.Settle()
		operator := client.New("http://"+string(w.Nodes[0].Name), client.WithToken(w.Tokens["operator"]),
			client.WithHTTPClient(&http.Client{Transport: w}))
		w.Succeeds(operator.BackUp(ctx, backup, client.BackupOptions{}, nil))
		w.Succeeds(w.As("ada", 0).DeleteUser(ctx, client.Me, simcluster.Password))
		time.Sleep(time.Minute)
		w.Succeeds(w.signUp(w.signOn("1"), client.ExternalSignUp{Username: "newer"}))
		choice := client.AccountChoice{Account: "@ada"}
		restored := testenv.Must(w.Operator().RestoreAccount(ctx, backup, choice))
		w.Settle()
		w.Equal("newer true", w.signOn("1").Username, strings.Contains(fmt.Sprint(restored.Notes), "@ada --from @newer"))
	})
}
