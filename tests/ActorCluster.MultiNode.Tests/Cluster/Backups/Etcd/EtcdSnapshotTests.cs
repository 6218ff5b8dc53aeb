using System.Text;
using ActorCluster.Backups;
using ActorCluster.Backups.Etcd;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups.Etcd;

public sealed class EtcdSnapshotTests
{
    private readonly byte[] _saved = RecordedEtcd.Read("saved.db");
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData("saved.db", 0)]
    [InlineData("copied.db", 1)]
    public void A_file_gives_its_history_leases_users_and_roles(string name, int warnings)
    {
        var snapshot = Read(RecordedEtcd.Read(name));
        var (keys, auth) = (snapshot.State.Keys, snapshot.State.Auth);

        Assert.Equal((25, 10, warnings), (keys.Revision.Value, keys.CompactedRevision.Value, snapshot.Warnings.Count));
        Assert.Equal(["k0 4 8 2", "k1 5 9 2", "k2 2 10 3", "k3 3 7 2"], KeysAt(snapshot.State, 10));
        Assert.Equal(["a 23 23 1", "k2 2 18 5", "k3 3 19 5", "large 24 24 1", "leased 25 25 1", "z 23 23 1"], KeysAt(snapshot.State, 25));
        var last = keys.Changes.From(new(23)).ToArray().Select(change => change.Current).ToArray();
        Assert.Equal(["z", "k1", "a", "large", "leased"], last.Select(change => Encoding.UTF8.GetString(change.Key.Span)));
        Assert.Equal(new string('0', 9000), last[3].Text);
        var lease = (LeaseQueryResult)keys.Ask(new LeaseQuery(last[4].Lease, WithKeys: true)).Result!;
        Assert.Equal((3600, 1), (lease.Lease!.Value.TtlSeconds, lease.Keys.Count));
        Assert.True(auth.IsEnabled);
        Assert.True(auth.Users["machine"].PasswordHash.IsEmpty);
        Assert.Equal("reader", Assert.Single(auth.Users["alice"].Roles));
    }

    [Fact]
    public void An_unused_etcd_gives_the_first_revision() => Assert.Equal(1, Read(RecordedEtcd.Read("empty.db")).State.Revision.Value);

    [Fact]
    public void Every_founder_gets_the_same_bytes_and_the_checksum_is_not_the_token_key()
    {
        var (first, second) = (Read(_saved).State, Read(_saved).State);
        Assert.Equal(Serialize(first), Serialize(second));
        Assert.NotEqual(_saved[^32..], first.Auth.TokenKey.ToArray());

        static byte[] Serialize(ReplicatedState state) => [.. BackupWriter.BlocksOf(state).SelectMany(block => block.ToArray())];
    }

    [Fact]
    public void A_snapshot_is_refused_wherever_its_database_is_cut()
    {
        var lengths = Enumerable.Range(0, _saved.Length / 2048).SelectMany(i => new[] { i * 2048, (i * 2048) + 31, (i * 2048) + 32 });
        Assert.All(lengths, length => Assert.Throws<FormatException>(() => Read(_saved[..length])));
    }

    [Fact]
    public void A_snapshot_with_a_flipped_bit_is_refused() =>
        AssertOfEachFlip(_saved, bytes => Assert.Throws<FormatException>(() => Read(bytes)));

    [Fact]
    public void A_flipped_bit_in_a_copied_database_never_drops_a_revision_a_lease_or_a_user_unnoticed() =>
        AssertOfEachFlip(RecordedEtcd.Read("copied.db"), bytes =>
        {
            ReplicatedState state = null!;
            if (Record.Exception(() => state = Read(bytes).State) is { } refusal)
            {
                Assert.IsType<FormatException>(refusal);
                return;
            }

            Assert.InRange(state.Revision.Value, 25, long.MaxValue);
            Assert.Single(((LeasesQueryResult)state.Keys.Ask(new LeasesQuery()).Result!).Leases);
            Assert.Equal(["alice", "machine", "root"], state.Auth.Users.Keys);
        });

    [Fact]
    public void The_database_of_another_program_is_refused()
    {
        var renamed = Encoding.Latin1.GetString(RecordedEtcd.Read("copied.db")).Replace("key", "kez", StringComparison.Ordinal);
        Assert.Contains("another program's", Assert.Throws<FormatException>(() => Read(Encoding.Latin1.GetBytes(renamed))).Message);
    }

    [Fact]
    public void A_revision_that_etcd_has_bumped_is_kept_and_its_scheduled_compaction_is_finished()
    {
        byte[] position = [.. new byte[7], 200, (byte)'_', .. new byte[8]];
        var state = With(("key", position, []), ("meta", [.. "scheduledCompactRev"u8], position));

        Assert.Equal((200, 200), (state.Revision.Value, state.Keys.CompactedRevision.Value));
        Assert.Equal(KeysAt(With(), 25), KeysAt(state, 200));
        Assert.InRange(state.Keys.Bytes, 1, With().Keys.Bytes - 1);
    }

    [Theory]
    [InlineData(27, 1, "revision 27 follows revision 25")]
    [InlineData(26, 2, "does not fit")]
    public void A_gap_in_the_history_is_refused(byte revision, byte version, string reason)
    {
        byte[] position = [.. new byte[7], revision, (byte)'_', .. new byte[8]];
        byte[] put = [0x0a, 1, (byte)'n', 0x10, revision, 0x18, revision, 0x20, version];
        Assert.Contains(reason, Assert.Throws<FormatException>(() => With(("key", position, put))).Message);
    }

    [Fact]
    public void Only_known_storage_versions_are_read()
    {
        Assert.Equal(25, With(("meta", [.. "storageVersion"u8], [.. "3.6.0"u8])).Revision.Value);
        Assert.Equal(25, With(("meta", [.. "storageVersion"u8], [.. "3.7.0"u8])).Revision.Value);
        Assert.Throws<FormatException>(() => With(("meta", [.. "storageVersion"u8], [.. "3.8.0"u8])));
    }

    [Fact]
    public void Unusual_permissions_keep_their_meaning()
    {
        byte[] readFromEmptyKey = [0x12, 3, 0x1a, 1, 0];
        byte[] writeFromEmptyKey = [0x12, 5, 0x08, 1, 0x1a, 1, 0];
        byte[] backwards = [0x12, 6, 0x12, 1, 9, 0x1a, 1, 8];
        var state = With(("authRoles", [.. "x"u8], [0x0a, 1, .. "x"u8, .. readFromEmptyKey, .. writeFromEmptyKey, .. backwards]));

        var permission = Assert.Single(state.Auth.Roles["x"]);
        Assert.Equal((KeyAccess.ReadWrite, true), (permission.Access, permission.Keys.Contains("any"u8)));
        Assert.Contains("allows nothing", Assert.Single(_warnings));
    }

    [Fact]
    public void A_password_that_could_never_match_is_refused() => Assert.Contains(
        "password of user 'x'",
        Assert.Throws<FormatException>(() => With(("authUsers", [.. "x"u8], [0x0a, 1, .. "x"u8, 0x12, 1, 1]))).Message);

    [Fact]
    public void A_corruption_alarm_is_reported()
    {
        With(("alarm", [0x08, 1, 0x10, 2], []));
        Assert.Contains("CORRUPT", Assert.Single(_warnings));
    }

    private static EtcdSnapshot Read(byte[] file) => EtcdSnapshot.Read(new MemoryStream(file), mayLackChecksum: true);

    private static IEnumerable<string> KeysAt(ReplicatedState state, long revision) =>
        state.Keys.Read(new ReadRange(KeyRange.Prefix(default)) { Revision = new(revision) }).Result!.KeyValues
            .Select(key => $"{Encoding.UTF8.GetString(key.Key.Span)} {key.CreateRevision} {key.ModRevision} {key.Version}");

    /// <summary>Most of a file is padding, so bits are flipped only near other bytes. A failure names its seed.</summary>
    private static void AssertOfEachFlip(byte[] file, Action<byte[]> assert)
    {
        Assert.Equal(25, Read(file).State.Revision.Value);
        var places = Enumerable.Range(4, file.Length - 4).Where(at => file.AsSpan(at - 4, 5).ContainsAnyExcept("\00"u8)).ToArray();
        Assert.All(Tier.Seeds(0, Tier.Pick(200, 2_000)), seed =>
        {
            var (random, bytes) = (new Random(seed), file.ToArray());
            bytes[places[random.Next(places.Length)]] ^= (byte)(1 << random.Next(8));
            assert(bytes);
        });
    }

    /// <summary>The recorded state with more records at the ends of its buckets.</summary>
    private ReplicatedState With(params (string Bucket, byte[] Key, byte[] Value)[] added)
    {
        var database = new BoltFile(new MemoryStream(_saved), _saved.Length - 32);
        return EtcdSnapshot.StateOf(
            name => database.Bucket(name).Concat(added.Where(one => one.Bucket == name).Select(one => new BoltEntry(one.Key, one.Value))),
            new byte[AuthRules.TokenKeyBytes],
            _warnings.Add);
    }
}
