using System.Diagnostics.CodeAnalysis;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;

namespace ActorCluster.Replicas;

/// <summary>For a protocol that checks a client's command before it is executed. The command is decoded only once.</summary>
internal interface IClientCommands : IReplica
{
    bool TryParse(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal);

    Task<Answer> ExecuteAsync(ParsedCommand parsed, CancellationToken cancellationToken);
}
