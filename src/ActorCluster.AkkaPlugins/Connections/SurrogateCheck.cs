using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Values;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>Names are stored as UTF-8, which turns every lone surrogate into U+FFFD: two names would become one.</summary>
internal static class SurrogateCheck
{
    /// <exception cref="ActorClusterException">UTF-8 cannot hold the name.</exception>
    public static string Checked(string name)
    {
        try
        {
            _ = StrictUtf8.Encoding.GetByteCount(name);
            return name;
        }
        catch (EncoderFallbackException half)
        {
            throw new ActorClusterException(
                ErrorCodes.Invalid, $"the name '{string.Concat(name.EnumerateRunes())}' has half a surrogate pair at index {half.Index}");
        }
    }
}
