using Akka.Event;

namespace ActorCluster.Breakers;

/// <summary>A call that has failed, or was slow, or both. It is a dead letter if an earlier failure has stopped the actor.</summary>
/// <param name="Circuit">The circuit that has let the call in.</param>
/// <param name="Type">The kind of error, which reveals no data: usually an exception's class.</param>
/// <param name="Message">What has happened.</param>
internal sealed record CallFailure(Circuit Circuit, string Type, string Message) : IDeadLetterSuppression
{
    private const int MaxReason = 200;

    public bool IsFailure { get; init; } = true;

    public bool IsSlow { get; init; }

    /// <summary>The message as one short line.</summary>
    public string Reason
    {
        get
        {
            // A response without a body leaves a colon at the end.
            var message = Message.TrimEnd(' ', ':');
            var text = PlainText.OneLine(message.Length == 0 ? Type : message);
            var cut = text.Length > MaxReason && char.IsHighSurrogate(text[MaxReason - 1]) ? MaxReason - 1 : MaxReason;
            return text.Length <= MaxReason ? text : text[..cut] + "…";
        }
    }
}
