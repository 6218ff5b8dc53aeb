using System.Text;

namespace ActorCluster.Client.Values;

/// <summary>UTF-8 that throws instead of using the replacement character, which would make different names the same.</summary>
internal static class StrictUtf8
{
    public static UTF8Encoding Encoding { get; } = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
}
