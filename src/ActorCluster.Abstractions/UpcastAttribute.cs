namespace ActorCluster.Client;

/// <summary>
/// Marks a static method of an event class that makes the event from an older one, as in
/// <c>[Upcast] static Deposited From(OldDeposit old)</c>. Readers of the class then get the old events too. Stored events do not change.
/// </summary>
/// <param name="storedType">
/// The type of the old events; null: that of the method's parameter, and those that the parameter's class upcasts in turn. Name it if the
/// method takes a <see cref="System.Text.Json.JsonElement"/>. With the class's own type, the method reads all of the class's events.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class UpcastAttribute(string? storedType = null) : Attribute
{
    /// <summary>The type of the old events; null: that of the method's parameter.</summary>
    public string? StoredType => storedType;
}
