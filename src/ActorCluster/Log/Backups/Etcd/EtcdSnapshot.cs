using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Backups.Etcd;

/// <summary>
/// The content of an etcd database. <c>etcdctl snapshot save</c> appends a SHA-256 to the database; a copy of <c>member/snap/db</c> has
/// none. The same file always gives the same state, because each founder of a cluster converts it separately.
/// </summary>
/// <param name="State">The keys with their history, the leases, the users and the roles.</param>
/// <param name="Checksum">The SHA-256 of the database, in hexadecimal.</param>
/// <param name="Warnings">Messages for the operator.</param>
internal sealed record EtcdSnapshot(ReplicatedState State, string Checksum, IReadOnlyList<string> Warnings)
{
    private const int SectorBytes = 512;
    private const int CorruptAlarm = 2;
    private const string Unverified = "the file has no checksum, so only its structure is checked. "
        + "It may lack the last writes unless etcd had stopped cleanly. Prefer 'etcdctl snapshot save'";

    /// <summary>Whether a seekable stream begins like a bbolt database.</summary>
    public static bool Recognizes(Stream file)
    {
        var first = new byte[BoltMeta.Bytes];
        file.Position = 0;
        return BoltMeta.HasMagic(first.AsSpan(0, file.ReadAtLeast(first, first.Length, throwOnEndOfStream: false)));
    }

    /// <summary>Reads and checks a whole file.</summary>
    /// <param name="file">A seekable stream.</param>
    /// <param name="mayLackChecksum">Accepts a copied database. It cannot be told from a snapshot that has lost its checksum.</param>
    /// <exception cref="FormatException">The file is truncated, damaged or not etcd's.</exception>
    public static EtcdSnapshot Read(Stream file, bool mayLackChecksum, IStore? store = null)
    {
        var stored = new byte[file.Length % SectorBytes == SHA256.HashSizeInBytes ? SHA256.HashSizeInBytes : 0];
        var database = new BoltFile(file, file.Length - stored.Length);
        var (checksum, tokenKey) = Digest(file, file.Length - stored.Length);
        file.ReadExactly(stored);
        if (stored.Length == 0 && !mayLackChecksum)
        {
            throw new FormatException("it has no checksum, so it may be cut short. For a copy of member/snap/db, add --skip-hash-check");
        }

        if (stored.Length > 0 && !stored.SequenceEqual(checksum))
        {
            throw new FormatException("it is damaged: its checksum is wrong");
        }

        List<string> warnings = stored.Length == 0 ? [Unverified] : [];
        return new EtcdSnapshot(StateOf(database.Bucket, tokenKey, warnings.Add, store), Convert.ToHexStringLower(checksum), warnings);
    }

    /// <summary>Converts the buckets. Members and alarms belong to the old cluster and are left out.</summary>
    public static ReplicatedState StateOf(
        Func<string, IEnumerable<BoltEntry>> bucket, byte[] tokenKey, Action<string> warn, IStore? store = null)
    {
        // etcd records its storage version since 3.6. That of 3.7 has the same buckets and records.
        var version = bucket("meta").FirstOrDefault(entry => entry.Key.Span.SequenceEqual("storageVersion"u8)).Value;
        if (!version.IsEmpty && !(Version.TryParse(Encoding.ASCII.GetString(version.Span), out var known) && known < new Version(3, 8)))
        {
            throw new FormatException("its storage version is later than that of etcd 3.7");
        }

        var state = EtcdKeys.Read(bucket, store ?? new MemoryStore()).Complete(new EtcdUsers(warn).Read(bucket, tokenKey));
        if (bucket("alarm").Any(alarm => new EtcdRecord(alarm.Key, fields: 2).Number(2) == CorruptAlarm))
        {
            warn("etcd had raised the alarm CORRUPT, so its members may have held different data");
        }

        if (state.Auth.IsEnabled && state.Auth.Users.Values.All(user => user.PasswordHash.IsEmpty))
        {
            warn("no user has a password, so the key that signs tokens is only as secret as the data. "
                + "Run 'auth disable' and 'auth enable' before clients can reach the new cluster");
        }

        return state;
    }

    /// <summary>
    /// All founders need the same key for tokens, so it cannot be random. It is derived from the whole file, which includes the random
    /// salts of the passwords, and cannot be computed from the checksum.
    /// </summary>
    private static (byte[] Checksum, byte[] TokenKey) Digest(Stream file, long bytes)
    {
        using var checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var tokenKey = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, "ActorCluster token key"u8);
        var buffer = new byte[64 << 10];
        for (file.Position = 0; file.Position < bytes;)
        {
            var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, bytes - file.Position));
            file.ReadExactly(piece);
            checksum.AppendData(piece);
            tokenKey.AppendData(piece);
        }

        return (checksum.GetCurrentHash(), tokenKey.GetCurrentHash());
    }
}
