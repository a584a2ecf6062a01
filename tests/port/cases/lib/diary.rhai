export const text = "";
export const torn = false;
