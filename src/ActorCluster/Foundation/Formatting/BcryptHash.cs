using System.Text;
using System.Text.RegularExpressions;

namespace ActorCluster.Formatting;

/// <summary>The text form of a password hash.</summary>
internal static partial class BcryptHash
{
    /// <summary>Whether this is a bcrypt hash of cost 4 to 16.</summary>
    public static bool IsSupported(ReadOnlySpan<byte> hash) => Pattern().IsMatch(Encoding.ASCII.GetString(hash));

    [GeneratedRegex(@"^\$2[aby]\$(0[4-9]|1[0-6])\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex Pattern();
}
