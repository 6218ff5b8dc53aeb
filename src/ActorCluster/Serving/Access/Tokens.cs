using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Auth;

namespace ActorCluster.Access;

/// <summary>
/// Issues and checks tokens. A token is signed with the key in the replicated state, so it holds at every node and costs no entry of the
/// log. Each use prolongs it at that node: many of etcd's clients log in only once.
/// <code>token := base64url(HMAC-SHA256 of the rest, stamp, end in ms since 1970, user in UTF-8)</code>
/// </summary>
internal sealed class Tokens(TimeSpan ttl, TimeProvider time)
{
    private const int MaxShiftMs = 1000;
    private const int StampAt = HMACSHA256.HashSizeInBytes;
    private const int EndAt = StampAt + sizeof(long);
    private const int UserAt = EndAt + sizeof(long);

    /// <summary>A token with the longest user name takes 5 KiB, so the tokens use at most a sixteenth of the heap.</summary>
    private static readonly int MaxRemembered = (int)Math.Min(100_000, Settings.HeapLimit.Bytes / (80 << 10));

    private readonly ConcurrentDictionary<string, Use> _used = new(StringComparer.Ordinal);
    private readonly long _ttlMs = (long)ttl.TotalMilliseconds;
    private readonly Lock _issuing = new();
    private long _lastEndMs;
    private int _added;

    public string Issue(Login login)
    {
        byte[] token = [.. new byte[UserAt], .. Encoding.UTF8.GetBytes(login.User)];
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(StampAt), login.Stamp);
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(EndAt), NextEndMs());
        HMACSHA256.HashData(login.TokenKey.Span, token.AsSpan(StampAt), token.AsSpan(0, StampAt));
        return Base64Url.EncodeToString(token);
    }

    /// <returns>Null if the token is forged, has expired or is void.</returns>
    public Login? Check(string token, AuthState state)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var isKnown = _used.TryGetValue(token, out var use);
        use ??= Read(token, state);
        if (use is null || use.EndMs <= now || !use.Login.HoldsIn(state))
        {
            return null;
        }

        use.EndMs = now + _ttlMs;
        if (!isKnown && _used.TryAdd(token, use) && Interlocked.Increment(ref _added) % (MaxRemembered / 2) == 0)
        {
            ForgetLeastRecent();
        }

        return use.Login;
    }

    /// <summary>A logout names a token by its end, so two logins in one millisecond get different ends.</summary>
    private long NextEndMs()
    {
        var endMs = time.GetUtcNow().ToUnixTimeMilliseconds() + _ttlMs;
        lock (_issuing)
        {
            var isTaken = endMs <= _lastEndMs && _lastEndMs - endMs < MaxShiftMs;
            return _lastEndMs = isTaken ? _lastEndMs + 1 : endMs;
        }
    }

    private void ForgetLeastRecent()
    {
        foreach (var old in _used.ToArray().OrderByDescending(used => used.Value.EndMs).Skip(MaxRemembered / 2))
        {
            _used.TryRemove(old);
        }
    }

    private static Use? Read(string token, AuthState state)
    {
        var bytes = new byte[Base64Url.GetMaxDecodedLength(token.Length)].AsSpan();
        if (Base64Url.DecodeFromChars(token, bytes, out _, out var length) != System.Buffers.OperationStatus.Done || length <= UserAt
            || !CryptographicOperations.FixedTimeEquals(HMACSHA256.HashData(state.TokenKey.Span, bytes[StampAt..length]), bytes[..StampAt]))
        {
            return null;
        }

        var stamp = BinaryPrimitives.ReadInt64LittleEndian(bytes[StampAt..]);
        var endMs = BinaryPrimitives.ReadInt64LittleEndian(bytes[EndAt..]);
        var login = new Login(Encoding.UTF8.GetString(bytes[UserAt..length]), stamp, state.TokenKey) { Token = endMs };
        return new Use(login) { EndMs = endMs };
    }

    private sealed class Use(Login login)
    {
        public Login Login => login;

        public long EndMs { get; set; }
    }
}
