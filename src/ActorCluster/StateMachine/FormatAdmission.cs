using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.StateMachine;

/// <summary>
/// Has the members agree on the latest log format before the first command that its rules affect. If they cannot, a command that earlier
/// releases know passes with its earlier meaning, and any other is refused.
/// </summary>
internal sealed class FormatAdmission(FormatAgreement agreement, Func<ReadOnlyMemory<byte>, CancellationToken, Task<Answer>> execute)
{
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken token) =>
        agreement.IsAgreed || !IsAffected(command) ? execute(command, token) : AgreeFirstAsync(command, token);

    private static bool IsAffected(ReadOnlyMemory<byte> command)
    {
        try
        {
            var (operations, publishes) = (0, false);
            for (var fields = new WireReader(command); fields.Next();)
            {
                if (fields.Field != Command.OperationsFieldNumber)
                {
                    fields.Skip();
                    continue;
                }

                for (var kinds = new WireReader(fields.Bytes()); kinds.Next(); operations++)
                {
                    publishes |= kinds.Field == Operation.PublishFieldNumber;
                    if (IsAffected(kinds.Field, kinds.Bytes()))
                    {
                        return true;
                    }
                }
            }

            return publishes && operations > 1;
        }
        catch (Exception cause) when (cause is FormatException or InvalidProtocolBufferException)
        {
            return false; // It is refused like any other bytes that are not a command.
        }
    }

    private static bool IsAffected(int kind, ReadOnlyMemory<byte> content) => kind switch
    {
        Operation.PublishFieldNumber => Has(content, Events.Wire.Publish.ExpectedLastOffsetFieldNumber),
        Operation.TopicChangeFieldNumber when Has(content, Events.Wire.TopicChange.ConfigureTopicFieldNumber) =>
            Events.Wire.TopicChange.Parser.ParseFrom(content.Span).ConfigureTopic is { RemoveConsumed: true },
        Operation.TopicChangeFieldNumber => Has(content, Events.Wire.TopicChange.RedriveFieldNumber),
        _ => LogFormat.OfKind(kind) == LogFormat.Known,
    };

    private static bool Has(ReadOnlyMemory<byte> message, int field)
    {
        for (var fields = new WireReader(message); fields.Next(); fields.Skip())
        {
            if (fields.Field == field)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<Answer> AgreeFirstAsync(ReadOnlyMemory<byte> command, CancellationToken token)
    {
        try
        {
            if (!await agreement.AgreeOnFormatAsync(token) && LogFormat.NeededBy(command) == LogFormat.Known)
            {
                var reason = $"this needs a later release at {string.Join(", ", agreement.Blockers)}: upgrade or start them first";
                return Failures.Of(Failure.Types.Code.Unavailable, reason);
            }
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }

        return await execute(command, token);
    }
}
