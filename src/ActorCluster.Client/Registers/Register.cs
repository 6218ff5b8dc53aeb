namespace ActorCluster.Client;

/// <summary>What a register holds.</summary>
/// <param name="Value">Its value; <c>ToString()</c> gives the text. Null: the register does not exist.</param>
/// <param name="Version">Each write makes a higher one, and none comes twice; 0: the register does not exist.</param>
/// <param name="Proof">What this rests on.</param>
public sealed record Register(Bytes? Value, long Version, RegisterProof Proof);

/// <summary>What became of a write to a register.</summary>
/// <param name="IsDone">Whether it was done; if not, the register had another version, or there was nothing to delete.</param>
/// <param name="Version">The version that the write has made or, if it was not done, the one that is there; 0: the register does not exist.</param>
/// <param name="Found">What is there instead, if the write was not done; null: the register does not exist.</param>
/// <param name="Proof">What this rests on.</param>
public sealed record RegisterWrite(bool IsDone, long Version, Bytes? Found, RegisterProof Proof);

/// <summary>What an answer of a register rests on.</summary>
/// <param name="Ballot">The proposal that made or confirmed what the register holds: its round, and the node that proposed it.</param>
/// <param name="Accepted">So many members had it on their disks when the answer was given; more may have followed.</param>
/// <param name="Voters">So many members count.</param>
public sealed record RegisterProof(string Ballot, int Accepted, int Voters);
