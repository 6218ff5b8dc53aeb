using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core.Machine;
using ActorCluster.Hosting;
using ActorCluster.StateMachine;

namespace ActorCluster.Machine;

/// <summary>Decodes a command's wire bytes as a node does. Keys and values of puts are not copied out of the bytes.</summary>
internal static class CommandCodec
{
    /// <summary>Returns false if the bytes are not a command of this version. The result is the same on every node.</summary>
    /// <param name="bytes">Wire bytes of machine.proto's Command.</param>
    /// <param name="command">The command.</param>
    /// <param name="error">Why the bytes cannot be decoded.</param>
    public static bool TryDecode(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Command? command, [NotNullWhen(false)] out string? error) =>
        FeatureList.Operations.TryDecode(bytes, out command, out error);
}
