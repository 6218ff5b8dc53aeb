namespace ActorCluster.Client.Messages;

/// <param name="Ancestry">The ID of the cluster that first had this data, as 16 hexadecimal digits. Restores keep it.</param>
internal sealed record AncestryReply(string Ancestry)
{
    public const string Path = "/v1/cluster/ancestry";
}
