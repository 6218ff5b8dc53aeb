using System.Buffers;
using System.Text;

namespace ActorCluster.Core;

/// <summary>
/// Validates the names of topics, groups and sagas: 1 to 200 ASCII letters, digits and ". - _ :". The names appear in addresses, actor
/// paths and log lines.
/// </summary>
internal static class Names
{
    /// <summary>The longest name, in characters.</summary>
    public const int MaxLength = 200;

    private static readonly SearchValues<char> Allowed =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:");

    /// <summary>Returns a rejection if the name is invalid; otherwise null.</summary>
    /// <param name="what">The kind of thing that is named, such as "topic", for the message.</param>
    /// <param name="name">The name.</param>
    public static Rejection? Check(string what, string name) =>
        name.Length is > 0 and <= MaxLength && !name.AsSpan().ContainsAnyExcept(Allowed)
            ? null
            : new(RejectionReason.Invalid,
                $"{what} '{name}': a name has 1 to {MaxLength} characters, letters, digits and . - _ : only"
                + (Ascii.IsValid(name) ? "" : ", all in ASCII"));
}
