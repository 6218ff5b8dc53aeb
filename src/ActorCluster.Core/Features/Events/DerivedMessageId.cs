using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Core.Events;

/// <summary>
/// The message ID of an event that a handler or a workflow commits. It lets readers recognize work that a restore has repeated.
/// </summary>
/// <remarks>
/// A topic does not remember such an ID. Its commit is applied only once, so a second event with the ID is new work: a publisher has used
/// the cause's ID again. The last 8 of the 32 digits are a hash of the topic, which tells the ID from one that a handler has copied from
/// another topic's event. The C# client's <c>DerivedIds</c> writes the same form.
/// </remarks>
internal static class DerivedMessageId
{
    private const int Length = 32;
    private const int MarkBytes = 4;
    private const int CauseBytes = (Length / 2) - MarkBytes;

    public static string Of(string topic, ReadOnlySpan<byte> cause) =>
        Convert.ToHexStringLower(SHA256.HashData(cause), 0, CauseBytes) + MarkOf(topic);

    public static bool IsOf(string topic, string id) => id.Length == Length && id.EndsWith(MarkOf(topic), StringComparison.Ordinal);

    private static string MarkOf(string topic) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(topic)), 0, MarkBytes);
}
