using ActorCluster.Client;

namespace ActorCluster.Workflows;

/// <summary>
/// A decision of a workflow, or the <c>Apply</c> of its events, has thrown an exception, and nothing was changed. The history keeps that
/// exception's class and message, so each replay gets the same refusal.
/// </summary>
/// <param name="errorType">The full name of the exception's class.</param>
/// <param name="message">The exception's message.</param>
public sealed class DecisionRefusedException(string errorType, string message) : ActorClusterException(ErrorCodes.Refused, message)
{
    private const string Separator = ": ";
    private const int MaxMessageLength = 2000;

    /// <summary>The full name of the class of the decision's exception.</summary>
    public string ErrorType { get; } = errorType;

    /// <summary>Whether the decision has thrown exactly this class. As a <c>catch</c> filter, it lets a bug pass through.</summary>
    public bool Is<TException>()
        where TException : Exception => ErrorType == $"{typeof(TException)}";

    /// <summary>The form in which a history keeps a refusal.</summary>
    internal static string TextOf(Exception thrown) =>
        $"{thrown.GetType()}{Separator}{string.Concat(thrown.Message.EnumerateRunes().Take(MaxMessageLength))}";

    internal static DecisionRefusedException Parse(string text)
    {
        var parts = text.Split(Separator, count: 2);
        return new(parts[0], parts[^1]);
    }
}
