using ActorCluster.Access;
using ActorCluster.Core.Auth;
using Xunit;
using static ActorCluster.Core.Auth.AuthOperation;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class TokensTests
{
    private static readonly byte[] Hash = [1];
    private static readonly AuthState State = After(AuthState.Empty, new AddUser("zoë", Hash), new Enable(new byte[] { 1 }));

    private readonly Clock _clock = new();

    [Fact]
    public void A_token_holds_at_every_node_and_is_prolonged_where_it_is_used()
    {
        var (token, used) = (Issue(), Node());
        for (var i = 0; i < 3; i++)
        {
            _clock.Now += TimeSpan.FromMinutes(59);
            Assert.Equal("zoë", used.Check(token, State)?.User);
        }

        Assert.Null(Node().Check(token, State));
        _clock.Now += TimeSpan.FromHours(1);
        Assert.Null(used.Check(token, State));
    }

    [Fact]
    public void A_token_outlives_changes_of_others_but_not_its_password_user_or_key()
    {
        var (token, node) = (Issue(), Node());

        Assert.NotNull(node.Check(token, After(State, new AddUser("other", Hash), new GrantRole("zoë", "root"))));
        Assert.All([node, Node()], tokens =>
        {
            Assert.Null(tokens.Check(token, After(State, new ChangePassword("zoë", Hash))));
            Assert.Null(tokens.Check(token, After(State, new DeleteUser("zoë"), new AddUser("zoë", Hash))));
            Assert.Null(tokens.Check(token, After(State, new Disable(), new Enable(new byte[] { 2 }))));
        });
    }

    [Fact]
    public void A_token_that_was_changed_or_cut_is_refused()
    {
        var token = Issue();
        for (var i = 0; i < token.Length; i++)
        {
            Assert.Null(Node().Check(token[..i], State));
            Assert.Null(Node().Check(token.Remove(i, 1).Insert(i, token[i] == 'A' ? "g" : "A"), State));
            Assert.Null(Node().Check(token.Insert(i, "é."), State));
        }
    }

    private static AuthState After(AuthState state, params AuthOperation[] operations) => operations.Aggregate(state, AuthRules.Apply);

    private string Issue() => Node().Issue(Login.Of("zoë", State)!);

    private Tokens Node() => new(TimeSpan.FromHours(1), _clock);

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
