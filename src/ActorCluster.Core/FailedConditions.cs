using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;

namespace ActorCluster.Core;

/// <summary>
/// Names the condition of a conflict for programs: its kind, topic, key and number, such as <c>stream orders 17 3</c>. A workflow's history
/// keeps these names, so they must not change.
/// </summary>
internal static class FailedConditions
{
    private const int MaxKeyBytes = 200;

    public static string OfStream(string topic, string key, long expected) => Of("stream", topic, Encoding.UTF8.GetBytes(key), expected);

    public static string OfTopic(string topic, long expectedOffset) => Of("topic", topic, key: [], expectedOffset);

    public static string OfKey(ReadOnlySpan<byte> key, long number) => Of("key", topic: "", key, number);

    private static string Of(string kind, string topic, ReadOnlySpan<byte> key, long number)
    {
        var isShortText = key.Length <= MaxKeyBytes && Utf8.IsValid(key);
        var name = isShortText ? Uri.EscapeDataString(Encoding.UTF8.GetString(key)) : Convert.ToHexString(SHA256.HashData(key));
        return string.Create(CultureInfo.InvariantCulture, $"{kind} {topic} {name} {number}");
    }
}
