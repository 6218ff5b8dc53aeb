using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Xunit;
using static ActorCluster.Core.Auth.AuthOperation;

namespace ActorCluster.Core.Tests.Auth;

public sealed class AuthRulesTests
{
    private static readonly string[] SomeNames = ["root", "a", "é"];
    private static readonly byte[] Letters = [0, 1, 255];
    private static readonly byte[][] Bounds = [.. Letters.SelectMany(a => Letters.Select(b => new[] { a, b }).Prepend([a]))];

    /// <summary>Every bound and its successor: two different sets of ranges differ in one of these keys.</summary>
    private static readonly byte[][] Probes = [.. Bounds, .. Bounds.Select(key => (byte[])[.. key, 0])];

    [Fact]
    public void A_range_is_allowed_exactly_if_each_of_its_keys_is()
    {
        foreach (var seed in Tier.Seeds(0, 500))
        {
            var random = new Random(seed);
            KeyPermission[] held = [.. Enumerable.Range(0, random.Next(7)).Select(_ => AnyPermission(random))];
            KeyPermission[] asked = [.. Enumerable.Range(0, 20).Select(_ => AnyPermission(random))];
            var grants = GrantsOf(held);
            foreach (var wish in asked)
            {
                var expected = Probes.All(key => new[] { KeyAccess.Read, KeyAccess.Write }.All(
                    access => !Allows(wish, access, key) || held.Any(permission => Allows(permission, access, key))));
                Assert.True(expected == grants.Allow(wish.Access, wish.Keys), $"seed {seed}");
                Assert.True(expected == grants.Include(GrantsOf([wish])), $"seed {seed}");
            }
        }

        static bool Allows(KeyPermission permission, KeyAccess access, byte[] key) =>
            (permission.Access == access || permission.Access == KeyAccess.ReadWrite) && permission.Keys.Contains(key);
    }

    [Fact]
    public void A_permission_for_all_keys_does_not_include_one_to_manage()
    {
        var all = new KeyPermission(KeyAccess.ReadWrite, KeyRange.From(new byte[] { 0 }));
        var manage = new KeyPermission(KeyAccess.Write, KeyRange.Prefix("+manage/app-"u8.ToArray()));

        Assert.False(GrantsOf([all]).Include(GrantsOf([all, manage])));
        Assert.True(GrantsOf([all, manage]).Include(GrantsOf([manage])));
    }

    [Fact]
    public void Root_is_never_locked_out_and_a_snapshot_keeps_everything()
    {
        var enabled = 0;
        foreach (var seed in Tier.Seeds(0, 40))
        {
            var (random, state, restored) = (new Random(seed), new ReplicatedState(), new ReplicatedState());
            for (var step = 0; step < 300; step++)
            {
                var operation = AnyOperation(random);
                Assert.Equal((seed, Apply(state, operation)), (seed, Apply(restored, operation)));
                restored = step % 7 == 0 ? ThroughSnapshot(restored) : restored;
                var auth = state.Auth;
                Assert.Equal((seed, Describe(auth)), (seed, Describe(restored.Auth)));
                Assert.True(!auth.IsEnabled || auth.Users["root"].Roles.Contains("root"), $"seed {seed}");
                Assert.Empty(auth.Users.Values.SelectMany(user => user.Roles).Except([.. auth.Roles.Keys, "root"]));
                enabled += auth.IsEnabled ? 1 : 0;
            }
        }

        Assert.True(enabled > 100);
    }

    [Fact]
    public void One_command_cannot_enable_authentication_and_delete_root()
    {
        var state = new ReplicatedState();
        Apply(state, new AddUser("root", default));
        Apply(state, new GrantRole("root", "root"));

        Assert.NotNull(Apply(state, new Enable(new byte[AuthRules.TokenKeyBytes]), new DeleteUser("root")));
        Assert.False(state.Auth.IsEnabled);
    }

    private static Rejection? Apply(ReplicatedState state, params Operation[] operations) =>
        state.Apply(new EntryId(new Term(1), state.Applied.Index.Next), new Command(0, operations)).Rejection;

    private static ReplicatedState ThroughSnapshot(ReplicatedState state)
    {
        using var cursor = state.BeginSnapshot(blockSize: 16);
        using var bytes = new MemoryStream();
        while (cursor.Next() is { } block)
        {
            bytes.Write(block.Span);
        }

        bytes.Position = 0;
        var (loader, reader) = (new StateLoader(), new BinaryReader(bytes));
        while (!loader.IsComplete)
        {
            loader.Take(reader.ReadBytes(loader.Needed));
        }

        return loader.State;
    }

    private static string Describe(AuthState state) => System.Text.Json.JsonSerializer.Serialize(state);

    private static Grants GrantsOf(KeyPermission[] permissions)
    {
        var state = permissions
            .SelectMany((one, i) =>
                new AuthOperation[] { new AddRole($"{i}"), new GrantPermission($"{i}", one), new GrantRole("u", $"{i}") })
            .Prepend(new AddUser("u", default))
            .Aggregate(AuthState.Empty, AuthRules.Apply);
        return new Grants(state, state.Users["u"]);
    }

    private static KeyPermission AnyPermission(Random random)
    {
        var keys = new KeyRange(Bounds[random.Next(Bounds.Length)], Bounds[random.Next(Bounds.Length)]);
        return new KeyPermission((KeyAccess)random.Next(3), keys.Contains(keys.Key.Span) ? keys : KeyRange.Single(keys.Key));
    }

    private static AuthOperation AnyOperation(Random random)
    {
        var (user, role) = (SomeNames[random.Next(3)], SomeNames[random.Next(3)]);
        return random.Next(14) switch
        {
            0 => new Enable(random.GetItems(Letters, AuthRules.TokenKeyBytes)),
            1 => new Disable(),
            2 => new AddUser(user, random.GetItems(Letters, random.Next(3))),
            3 => new DeleteUser(user),
            4 => new ChangePassword(user, random.GetItems(Letters, 2)),
            5 => new RevokeRole(user, role),
            6 => new AddRole(role),
            7 => new DeleteRole(role),
            8 => new GrantPermission(role, AnyPermission(random)),
            9 => new RevokePermission(role, AnyPermission(random).Keys),
            _ => new GrantRole(user, role),
        };
    }
}
