using ActorCluster.Client;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>
/// A decision of a workflow, or the <c>Apply</c> of its events, has thrown an exception, and nothing was changed. The history keeps that
/// exception's classes and message, so each replay gets the same refusal.
/// </summary>
/// <param name="errorType">The full name of the exception's class.</param>
/// <param name="message">The exception's message.</param>
public sealed class DecisionRefusedException(string errorType, string message) : ActorClusterException(ErrorCodes.Refused, message)
{
    private const string Separator = ": ";
    private const int MaxMessageLength = 2000;

    /// <summary>The full name of the class of the decision's exception.</summary>
    public string ErrorType { get; } = errorType;

    /// <summary>Empty unless the history has them.</summary>
    private string[] BaseClasses { get; init; } = [];

    /// <summary>
    /// Whether the decision has thrown this class or a subclass. A recorded class that no longer exists matches by its name alone, so it
    /// can move to another namespace. As a <c>catch</c> filter, this lets a bug pass through.
    /// </summary>
    public bool Is<TException>()
        where TException : Exception => Is(typeof(TException));

    /// <summary>The form in which a history keeps a refusal. Its base classes go into a tag of the step.</summary>
    internal static string Write(Exception thrown, P.ScheduleTaskAction step)
    {
        var bases = thrown.GetType().WithBaseClasses().Skip(1).Where(type => type != typeof(object));
        step.Tags[WorkerProtocol.BaseClasses] = string.Join(' ', bases);
        return $"{thrown.GetType()}{Separator}{string.Concat(thrown.Message.EnumerateRunes().Take(MaxMessageLength))}";
    }

    internal static DecisionRefusedException Of(TaskFailureDetails failure)
    {
        var parts = failure.ErrorMessage.Split(Separator, count: 2);
        var bases = failure.Properties?.TryGetValue(WorkerProtocol.BaseClasses, out var text) == true ? text as string : null;
        return new(parts[0], parts[^1]) { BaseClasses = bases?.Split(' ') ?? [] };
    }

    internal bool Is(Type exception) =>
        BaseClasses.Prepend(ErrorType).Any(recorded => recorded == $"{exception}" || HasMoved(recorded, exception));

    /// <summary>A class of the same name that still exists is another refusal.</summary>
    private static bool HasMoved(string recorded, Type exception) => recorded[(recorded.LastIndexOfAny(['.', '+']) + 1)..] == exception.Name
#pragma warning disable RS0030 // It only asks whether an application's class exists.
        && !Array.Exists(AppDomain.CurrentDomain.GetAssemblies(), assembly => assembly.GetType(recorded) is not null);
#pragma warning restore RS0030
}
