using System.Collections.Immutable;

namespace ActorCluster.Core.Auth;

/// <summary>
/// The tokens with which one user has logged out. A token's number is the time of its first expiry, so later tokens have higher numbers.
/// Each use prolongs a token, so no entry can be dropped by its age. Instead, a full list revokes everything up to its oldest entry.
/// </summary>
/// <param name="UpTo">This token and all earlier ones are revoked.</param>
/// <param name="Later">The revoked tokens after it.</param>
internal sealed record RevokedTokens(long UpTo, ImmutableSortedSet<long> Later)
{
    public const int MaxListed = 100;

    public static RevokedTokens None { get; } = new(0, []);

    public bool Contains(long token) => token <= UpTo || Later.Contains(token);

    public RevokedTokens With(long token)
    {
        var later = Contains(token) ? Later : Later.Add(token);
        return later.Count > MaxListed ? new(later.Min, later.Remove(later.Min)) : new(UpTo, later);
    }
}
